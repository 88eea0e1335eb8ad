package scenario

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/internal/input/userfile"
	"soak/internal/text/nearest"
)

//go:embed *.yaml
var files embed.FS

// names of the embedded scenarios; the first is the default of `soak run`.
var names = []string{
	"quick", "story", "healthy", "kill", "partition", "restart-all", "rolling", "disk", "mixed", "nightly",
	"groups", "transactions", "late-requests", "late-writes", "timeouts",
}

// foreign are those that are written for servers with a profile; the first is their default.
var foreign = []string{"full", "takeover", "last-replica", "stale-replica", "upgrade", "recreated", "frozen-leader", "compressed", "lost-commits", "reassign", "overridden-moves", "full-index", "max-timestamp", "late-copies", "late-markers", "companions",
	"tiered", "tiered-aborts", "log-dirs", "share-groups", "share-added", "share-idle", "clocks", "clock-stall", "half-rolled", "zombie-commit", "search",
	"controllers", "operations", "old-age", "all-requests", "clients", "leaderless-markers",
}

// general are the embedded scenarios that test no feature in particular, so they are optional.
// Their files do not say so, because users copy them and add what they want to test.
var general = []string{"quick", "mixed", "nightly", "takeover"}

// Names lists the embedded scenarios, the default first.
func Names() []string { return append([]string(nil), names...) }

// Foreign lists the embedded scenarios for servers with a profile, their default first.
func Foreign() []string { return append([]string(nil), foreign...) }

// All lists every embedded scenario.
func All() []string { return append(Names(), foreign...) }

// Source is an embedded scenario's file.
func Source(name string) ([]byte, bool) {
	src, err := files.ReadFile(name + ".yaml")
	return src, err == nil
}

// Describe is an embedded scenario's description, "" if there is none of that name.
func Describe(name string) string {
	src, ok := Source(name)
	if !ok {
		return ""
	}
	s, err := Parse(name+".yaml", src)
	if err != nil {
		panic(fmt.Sprintf("the embedded scenario %s does not parse: %v", name, err))
	}
	return s.Description
}

// maxFile bounds what Load reads: a scenario is a page, a long run's executed schedule some hundred kilobytes.
const maxFile = 4 << 20

// Load reads the embedded scenario of that name or else the file at that path. Every error is an *Error.
func Load(nameOrPath string) (*Scenario, error) { return LoadBy(nameOrPath, Defaults{}) }

// LoadBy does so for a server with other defaults.
func LoadBy(nameOrPath string, d Defaults) (*Scenario, error) {
	if src, ok := Source(nameOrPath); ok {
		s, err := parse(nameOrPath+".yaml", src, d)
		if err == nil {
			s.Optional = slices.Contains(general, nameOrPath)
		}
		return s, err
	}
	info, err := os.Stat(nameOrPath)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		if ext := filepath.Ext(nameOrPath); ext == ".yaml" || ext == ".yml" || strings.ContainsRune(nameOrPath, filepath.Separator) {
			return nil, &Error{Msg: fmt.Sprintf("reading the scenario: there is no file %s", nameOrPath), Hint: "give the path of a YAML file, or one of soak scenarios"}
		}
		hint := "scenarios: " + strings.Join(All(), ", ") + "; or the path of a YAML file"
		if near := nearest.Word(nameOrPath, All()); near != "" {
			hint = fmt.Sprintf("did you mean %q?", near)
		}
		return nil, &Error{Msg: fmt.Sprintf("unknown scenario %q", nameOrPath), Hint: hint}
	case err != nil:
		return nil, &Error{Msg: fmt.Sprintf("reading the scenario: %v", err), Hint: "give the path of a YAML file that can be read"}
	case !info.Mode().IsRegular():
		return nil, &Error{File: nameOrPath, Msg: "not a file", Hint: "soak reproduce FOLDER repeats a run that failed"}
	case info.Size() > maxFile:
		return nil, &Error{File: nameOrPath, Msg: fmt.Sprintf("%d bytes are more than a scenario may have (%d)", info.Size(), maxFile)}
	}
	src, err := userfile.ReadFile(nameOrPath, maxFile)
	if err != nil {
		return nil, &Error{Msg: fmt.Sprintf("reading the scenario: %v", err), Hint: "give the path of a YAML file that can be read"}
	}
	s, err := parse(nameOrPath, src, d)
	if err == nil && s.Search.Against != "" {
		s.Search.NamedIn = nameOrPath
	}
	return s, err
}
