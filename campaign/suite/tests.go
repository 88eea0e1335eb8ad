// Package suite runs the fixed tests of `soak gate --profile`, on one build or on two.
//
//	tests, err := suite.Choose(suite.BuiltIn(), []string{"probe/*"})
//	build, err := suite.Prepare(ctx, request, say)
//	result, err := suite.Run(ctx, suite.Options{Tests: tests, Build: build, Runs: runs})
//
// There are three kinds of test: a check of the probe, a sequence of the corpus, and a small
// scenario with one load and one fault (faults.go). Each try is made by an ordinary run, which
// tests of the first two kinds share (tries.go). Package scoreboard says which test needs another
// try on which build, and what the tries mean.
//
// A test must not depend on another, and none may be added for a single known bug.
package suite

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/internal/input/shard"
	"soak/internal/text/hinted"
	"soak/internal/text/nearest"
	"soak/protocol/probe"
	"soak/protocol/search"
)

// These begin the names of the tests that are whole runs.
const (
	faultPrefix = "faults/"
	ownPrefix   = "own/"
)

// kind says how a test is tried.
type kind int

const (
	probeCheck kind = iota
	sequence
	wholeRun
)

// feature is what a server may lack.
type feature string

const (
	idempotence  feature = "idempotence"
	groups       feature = "groups"
	transactions feature = "transactions"
	replicas     feature = "three nodes with replicas"
	companions   feature = "companions"
)

// Test is one of the suite.
type Test struct {
	Name string // as "faults/writes/kill-leader"

	kind  kind
	text  string // the steps of a sequence, or the scenario of a whole run
	needs []feature
}

// digest changes with all that decides what the test does, but for Soak's own build.
func (t *Test) digest() string { return shard.Sum(t.Name, t.text) }

// BuiltIn returns Soak's own tests, the quickest first.
func BuiltIn() []Test {
	var tests []Test
	for _, name := range probe.Tests() {
		tests = append(tests, Test{Name: name, kind: probeCheck})
	}
	for _, t := range search.Corpus() {
		tests = append(tests, Test{Name: t.Name, kind: sequence, text: strings.Join(t.Steps, "\n")})
	}
	return append(tests, faultTests()...)
}

// Groups are patterns that divide the built-in tests into parts of a few minutes. The first is the
// probe.
func Groups() []string {
	groups := []string{path.Clean(probe.TestPrefix), path.Clean(search.TestPrefix)}
	for _, l := range loads {
		groups = append(groups, faultPrefix+l.name)
	}
	return slices.Compact(groups)
}

// ReadOwn returns a test for each scenario file in a folder, such as a finding of a hunt.
func ReadOwn(dir string) ([]Test, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, &hinted.Problem{Msg: "reading the folder of your own tests", Err: err, Hint: "name a folder with scenario files"}
	}
	var tests []Test
	for _, entry := range entries {
		extension := filepath.Ext(entry.Name())
		isScenario := slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(extension))
		if !isScenario || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		plan, err := scenario.Load(filepath.Join(dir, entry.Name()))
		if err != nil {
			return nil, err
		}
		name := ownPrefix + strings.TrimSuffix(entry.Name(), extension)
		if slices.ContainsFunc(tests, func(t Test) bool { return t.Name == name }) {
			return nil, &hinted.Problem{Msg: "two files in " + dir + " would be the test " + name, Hint: "rename one"}
		}
		tests = append(tests, Test{Name: name, kind: wholeRun, text: string(plan.YAML())})
	}
	if len(tests) == 0 {
		return nil, &hinted.Problem{Msg: dir + " has no scenario file", Hint: "copy a finding's file there, such as finding-1.yaml"}
	}
	return tests, nil
}

// Choose returns the tests that some patterns name; all if there are none. A pattern is a name, an
// area such as "faults/writes", or has wildcards. It must match a test.
func Choose(tests []Test, patterns []string) ([]Test, error) {
	for _, pattern := range patterns {
		if !slices.ContainsFunc(tests, func(t Test) bool { return matches(pattern, t.Name) }) {
			hint := "soak gate --list prints the names"
			if near := nearest.Word(pattern, Names(tests)); near != "" {
				hint = fmt.Sprintf("did you mean %s?", near)
			}
			return nil, &hinted.Problem{Msg: fmt.Sprintf("the suite has no test %.80q", pattern), Hint: hint}
		}
	}
	isLeftOut := func(t Test) bool {
		return len(patterns) > 0 && !slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, t.Name) })
	}
	return slices.DeleteFunc(slices.Clone(tests), isLeftOut), nil
}

func matches(pattern, name string) bool {
	for ; name != "."; name = path.Dir(name) {
		if isMatch, _ := path.Match(strings.TrimSuffix(pattern, "/"), name); isMatch { // a malformed pattern matches nothing
			return true
		}
	}
	return false
}

// OfShard returns a shard's share of the tests. The probe stays whole, as its checks build on each
// other.
func OfShard(tests []Test, part shard.Part) []Test {
	var share []Test
	for i, t := range tests {
		position := uint64(i)
		if t.kind == probeCheck {
			position = 0
		}
		if part.Takes(position) {
			share = append(share, t)
		}
	}
	return share
}

// Names lists those of the tests.
func Names(tests []Test) []string {
	names := make([]string, len(tests))
	for i, t := range tests {
		names[i] = t.Name
	}
	return names
}
