// Command apidiff prints the changes to a module that break programs written for an older tree of
// it. It exits 1 if there are some, and 2 if it cannot tell. tools/apidiff.sh runs it.
//
// golang.org/x/exp/apidiff compares one package at a time, and knows the types of other packages
// only by their paths. So it takes a type that moved for a break, and misses a change to an
// internal type that a public signature has. Here it gets each tree as a single package.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: apidiff OLD-FOLDER NEW-FOLDER")
		os.Exit(2)
	}
	found, err := breaks(os.Args[1], os.Args[2])
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(2)
	}
	if len(found) > 0 {
		fmt.Println(strings.Join(found, "\n"))
		os.Exit(1)
	}
}

func breaks(oldDir, newDir string) ([]string, error) {
	was, err := load(oldDir)
	if err != nil {
		return nil, err
	}
	is, err := load(newDir)
	if err != nil {
		return nil, err
	}
	var found []string
	unmarked := strings.NewReplacer(public, "", hidden, "")
	for _, c := range apidiff.Changes(was, is).Changes {
		if !c.Compatible {
			found = append(found, unmarked.Replace(c.Message))
		}
	}
	slices.Sort(found)
	return found, nil
}

// load reads the module in a folder as one package.
func load(dir string) (*types.Package, error) {
	all, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes}, "./...")
	if err != nil {
		return nil, fmt.Errorf("loading %s: %w", dir, err)
	}
	var module []*types.Package
	for _, p := range all {
		for _, e := range p.Errors {
			err = errors.Join(err, e)
		}
		module = append(module, p.Types)
	}
	if err != nil {
		return nil, fmt.Errorf("loading %s: %w", dir, err)
	}
	if len(module) == 0 {
		return nil, fmt.Errorf("%s has no packages", dir)
	}
	return merge(module), nil
}
