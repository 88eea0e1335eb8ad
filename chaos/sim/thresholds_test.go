package sim_test

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
)

// A node that was away installs a snapshot if few entries are kept, and else reads them.
func TestTrailingEntriesDecideWhoInstallsASnapshot(t *testing.T) {
	for trailing, want := range map[string]bool{"1": true, "10000": false} {
		s, err := scenario.Parse("away.yaml", []byte(`{election_interval: 1s, duration: 8s, steady: 0, draw: [thresholds],
thresholds: {snapshot_entries: 12, trailing_entries: `+trailing+`}, topics: [orders], workloads: {metadata: {rate: 30}},
faults: [{kind: kill, target: follower, at: 2s, for: 4s}]}`))
		if err != nil {
			t.Fatal(err)
		}
		snapshots := map[string]int{}
		_, err = sim.Run(sim.Options{Scenario: s.Drawn(1), Seed: 1, RunHash: 1, Observe: func(record any) {
			if e, is := record.(*history.Event); is {
				if b, is := e.Body.(*history.Snapshot); is {
					snapshots[b.What]++
				}
			}
		}})
		if err != nil || snapshots[history.SnapshotTaken] == 0 || (snapshots[history.SnapshotInstalled] > 0) != want {
			t.Errorf("%s trailing entries: snapshots %v, %v", trailing, snapshots, err)
		}
	}
}

// The core need not serve partitions of which it holds too few replicas. It must serve the others,
// and the final read takes each replica where it is.
func TestFewerReplicasThanNodes(t *testing.T) {
	s, err := scenario.Parse("fewer.yaml", []byte(`{nodes: 5, election_interval: 1s, duration: 6s, steady: 0, workloads: {produce: {rate: 40}},
topics: [{name: three, partitions: 5, replication: 3}, {name: one, partitions: 5, replication: 1}],
faults: [{kind: kill, target: "leader(three-0)", at: 2s, for: 2s}], liveness: {core: n1+n2+n3}}`))
	if err != nil {
		t.Fatal(err)
	}
	r, report, _ := judged(t, s, 5)
	clean(t, s, 5, r, report)
	exempt := strings.Join(r.Liveness.Exempt, "\n")
	if three := strings.Count(exempt, "three-"); r.Liveness.Served == 0 || strings.Count(exempt, "one-") != 2 || three == 0 || three == 5 {
		t.Errorf("liveness: %+v", r.Liveness)
	}
	for _, v := range report.Verdicts {
		if (v.Checker == checkers.AckedRecords || v.Checker == "replica-agreement") && v.Outcome != checkers.Holds {
			t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
		}
	}
}
