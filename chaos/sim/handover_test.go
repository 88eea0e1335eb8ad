package sim_test

import (
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/checkers"
)

// n2 returns, gets a partition back, and dies before the cluster has rested from its first fault.
const diesAfterHandover = `
name: dies-after-handover
election_interval: 500ms
session_timeout: 1s
intervals: 40
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 10, producers: 1}}
faults:
  - {kind: stop, target: n2, at: 4, for: 1s, brief: true}
  - {kind: kill, target: n2, at: 11, for: 8s, overlap: true}
`

func TestNoElectionAfterHandoverShows(t *testing.T) {
	s, err := scenario.Parse("dies-after-handover.yaml", []byte(diesAfterHandover))
	if err != nil {
		t.Fatal(err)
	}
	for _, injected := range []bugs.Set{bugs.Set{}, bugs.Set{}.With(bugs.NoElectionAfterHandover)} {
		_, report, _ := judged(t, s, 1, injected)
		late := slices.ContainsFunc(report.Verdicts, func(v checkers.Verdict) bool {
			return v.Checker == checkers.Recovery && v.Outcome == checkers.Violated
		})
		if late != (injected != (bugs.Set{})) {
			t.Errorf("with the bugs %v: %s", injected, report.Sentence)
		}
	}
}
