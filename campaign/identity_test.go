package campaign

import (
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/checkers"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/results/observe"
)

var (
	catalogueWide = flag.Bool("identities", false, "count the failures of every bug in the simulator (ten minutes)")
	blackBoxRuns  = flag.String("identities-of", "", "count them in the folders of soak selftest --black-box --out DIR")
)

// identities are the failures that each bug gave, with the number of runs that had each.
type identities map[string]map[string]int

func (all identities) add(bug string, found []Finding) {
	for _, f := range found {
		if all[bug] == nil {
			all[bug] = map[string]int{}
		}
		all[bug][f.ID]++
	}
}

// simulated takes the first failing seeds of the selftest. The default scenario is slow, so it
// comes only if the drawn ones do not suffice.
func (all identities) simulated(t *testing.T, bug string, seeds int) {
	const drawnTries, slowTries = 75, 21
	for pass, tries := range []int{drawnTries, slowTries} {
		for try := 0; try < tries && seeds > 0; try++ {
			j, what := selftestJob(try, []string{bug})
			if (what == "quick") != (pass == 1) {
				continue
			}
			j.Observe = true
			a := Simulate(j)
			if a.Error != "" {
				t.Fatal(a.Error)
			}
			if all.add(bug, a.observed().Findings); a.Outcome == "violated" {
				seeds--
			}
		}
	}
}

// judge wants nine bugs in ten with at most two failures, and says how many bugs share one.
func (all identities) judge(t *testing.T) {
	names := slices.Sorted(maps.Keys(all))
	few, sharing, pairs := 0, 0, 0
	for _, bug := range names {
		t.Log(bug, all[bug])
		if len(all[bug]) <= 2 {
			few++
		}
		others := 0
		for _, other := range names {
			if other != bug && slices.ContainsFunc(slices.Collect(maps.Keys(all[bug])), func(id string) bool { return all[other][id] > 0 }) {
				others++
			}
		}
		sharing, pairs = sharing+min(others, 1), pairs+others
	}
	n := len(names)
	t.Logf("%d of %d bugs give at most two failures; %d share one with another bug: %d of %d pairs", few, n, sharing, pairs/2, n*(n-1)/2)
	if n == 0 || few*10 < n*9 {
		t.Error("want nine in ten")
	}
}

// A gate that accepts the first of these bugs must not pass the others, though all lose records.
func TestBugsThatLoseRecordsAreDifferentFailures(t *testing.T) {
	longtest.Medium(t)
	all, seen := identities{}, map[string]string{}
	for _, bug := range []string{"isr-shrink-before-commit", "acks-before-replication", "ack-before-fsync"} {
		all.simulated(t, bug, 2)
		if len(all[bug]) == 0 {
			t.Errorf("%s was not found", bug)
		}
		for id := range all[bug] {
			if seen[id] != "" {
				t.Errorf("%s and %s are both %s", seen[id], bug, id)
			}
			seen[id] = bug
		}
	}
}

func TestOneBugIsOneFailure(t *testing.T) {
	if !*catalogueWide {
		t.Skip("make identities runs it")
	}
	all := identities{}
	for _, b := range bugs.Catalogue {
		if !b.RealOnly {
			all.simulated(t, b.Name, 5)
		}
	}
	all.judge(t)
}

func TestOneBugIsOneFailureFromOutside(t *testing.T) {
	if *blackBoxRuns == "" {
		t.Skip("make identities runs it")
	}
	verdicts, err := filepath.Glob(filepath.Join(*blackBoxRuns, "2*", "verdict.json"))
	if err != nil {
		t.Fatal(err)
	}
	all := identities{}
	for _, path := range verdicts {
		run, err := history.ReadRun(filepath.Dir(path))
		text, _ := os.ReadFile(path) // decoding says so
		var report checkers.Report
		if err != nil || run.Server == nil || json.Unmarshal(text, &report) != nil {
			t.Fatalf("%s is no readable run of a profile (%v)", path, err)
		}
		if bug := run.Server.Set["bug"]; bug != "" {
			all.add(bug, Condense(observe.Run("", run, &report), &report, 0).Findings)
		}
	}
	all.judge(t)
}
