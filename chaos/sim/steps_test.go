package sim_test

import (
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
)

func TestAssertionsFailOnlyWhereABugActs(t *testing.T) {
	s, err := scenario.Parse("steps.yaml", []byte(`
election_interval: 1s
session_timeout: 500ms
intervals: 8
steady: 2
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 20, producers: 2, idempotent: true}
  groups: {}
  metadata: {rate: 50, clients: 3, names: 2}
faults:
  - {kind: kill, target: raft-leader, at: 3, for: 2s}
`))
	if err != nil {
		t.Fatal(err)
	}
	simulate := func(set bugs.Set, steps bool) (hash uint64, told int, found []checkers.Finding) {
		r, report, _ := judgedWith(t, sim.Options{Scenario: s, Seed: 1, Bugs: set, Steps: steps, Observe: func(record any) {
			if e, is := record.(*history.Event); is && e.Body.Kind() == "step_seen" {
				told++
			}
		}})
		return r.Hash, told, report.Findings()
	}
	plain, told, _ := simulate(bugs.Set{}, false)
	if told > 0 {
		t.Errorf("the unmodified broker has %d steps that nobody asked for", told)
	}
	if hash, _, found := simulate(bugs.Set{}, true); hash != plain || len(found) > 0 {
		t.Errorf("with steps, the unmodified broker has the hash %x instead of %x, and the findings %v", hash, plain, found)
	}
	for bug, want := range map[bugs.Bug]string{
		bugs.AcksBeforeReplication: "replication/acked-early",
		bugs.AckBeforeFsync:        "replication/acked-early",
		bugs.FetchAboveHW:          "replication/read-beyond-limit",
		bugs.ResumeOffByOne:        "coordinator-state/served-offset-wrong",
		bugs.ReadWithoutBarrier:    "raft-safety/metadata-stale",
	} {
		_, _, found := simulate(bugs.Set{}.With(bug), false)
		if !slices.ContainsFunc(found, func(f checkers.Finding) bool { return f.Checker+"/"+f.Kind == want }) {
			t.Errorf("%s: got %v, want %s", bug.Name(), found, want)
		}
	}
}
