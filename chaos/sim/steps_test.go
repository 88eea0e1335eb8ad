package sim_test

import (
	"slices"
	"strings"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/history"
)

func TestStepsAreDoubtedOnlyWhereABugActs(t *testing.T) {
	s, err := scenario.Parse("steps.yaml", []byte(`
election_interval: 1s
session_timeout: 500ms
intervals: 8
steady: 2
topics: [{name: orders, partitions: 2}]
workloads:
  produce: {rate: 20, producers: 2, idempotent: true}
  groups: {}
faults:
  - {kind: kill, target: raft-leader, at: 3, for: 2s}
`))
	if err != nil {
		t.Fatal(err)
	}
	simulate := func(set bugs.Set, steps bool) (hash uint64, doubts []string) {
		r, err := sim.Run(sim.Options{Scenario: s, Seed: 1, Bugs: set, Steps: steps, Observe: func(record any) {
			if e, is := record.(*history.Event); is {
				if step, is := e.Body.(*history.StepSeen); is && step.But != "" {
					doubts = append(doubts, step.Words())
				}
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		return r.Hash, doubts
	}
	plain, _ := simulate(0, false)
	if hash, doubts := simulate(0, true); hash != plain || len(doubts) > 0 {
		t.Errorf("the unmodified broker has the hash %x instead of %x, and the doubts %q", hash, plain, doubts)
	}
	for bug, want := range map[bugs.Bug]string{
		bugs.AcksBeforeReplication:      "though that is not replicated yet",
		bugs.HWIsLeaderLEO:              "raises the high watermark",
		bugs.AckBeforeFsync:             "safely on its disk",
		bugs.NoProducerStateOnFollowers: "does not fit its log",
		bugs.ResumeOffByOne:             "answers OffsetFetch",
	} {
		if _, doubts := simulate(bugs.Set(0).With(bug), true); !slices.ContainsFunc(doubts, func(d string) bool { return strings.Contains(d, want) }) {
			t.Errorf("%s: no doubt has %q: %q", bug.Name(), want, doubts[:min(len(doubts), 3)])
		}
	}
}
