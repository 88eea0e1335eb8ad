package sim_test

import (
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/checkers"
)

// A rolling restart and a network partition need not lose anything with these bugs.
// The invariants are broken all the same.
func TestInvariantsShowBugsThatLoseNothing(t *testing.T) {
	s, err := scenario.Parse("invariants.yaml", []byte(`
election_interval: 1s
session_timeout: 500ms
intervals: 12
steady: 4
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 20, producers: 2, idempotent: true}
  groups: {}
faults:
  - {kind: rolling-restart, at: 1}
  - {kind: partition, target: raft-leader, at: 9, for: 4s}
`))
	if err != nil {
		t.Fatal(err)
	}
	for bug, want := range map[bugs.Bug]string{
		bugs.AckBeforeFsync:             "replication/isr-lacks-committed",
		bugs.NoProducerStateOnFollowers: "replication/producer-state-wrong",
		bugs.VoteBeforeSync:             "raft-safety/ahead-of-disk",
		bugs.AssignmentNotStored:        "coordinator-state/load-differs",
		bugs.ISRRetryWithoutPause:       "bounded-work/retry-storm",
	} {
		t.Run(bug.Name(), func(t *testing.T) {
			_, report, _ := judged(t, s, 1, bugs.Set{}.With(bug))
			found := report.Findings()
			if !slices.ContainsFunc(found, func(f checkers.Finding) bool { return f.Checker+"/"+f.Kind == want }) {
				t.Errorf("got %v, want %s", found, want)
			}
		})
	}
}

// No client waits for this work, so no response shows that it has stopped.
func TestBackgroundWorkThatStopsIsFound(t *testing.T) {
	s, err := scenario.Parse("background.yaml", []byte(`
election_interval: 1s
session_timeout: 500ms
intervals: 24
steady: 4
retention_check: 1s
topics: [{name: orders, partitions: 3, retention: 2s, segment_bytes: 2048}]
workloads:
  produce: {rate: 20, producers: 1}
  keyed: {policy: delete, partitions: 4, every: 100ms}
faults:
  - {kind: disk-loss, target: n2, at: 6, for: 2s}
  - {kind: kill, target: n3, at: 12, for: 2s}
`))
	if err != nil {
		t.Fatal(err)
	}
	r, report, _ := judged(t, s, 1)
	clean(t, s, 1, r, report)
	for bug, want := range map[bugs.Bug]string{
		bugs.RetentionNotResumed: "bounded-work/retention-stopped",
		bugs.StartInsideBatch:    "replication/follower-stuck",
	} {
		_, report, _ := judged(t, s, 1, bugs.Set{}.With(bug))
		found := report.Findings()
		if !slices.ContainsFunc(found, func(f checkers.Finding) bool { return f.Checker+"/"+f.Kind == want }) {
			t.Errorf("%s: got %v, want %s", bug.Name(), found, want)
		}
	}
}
