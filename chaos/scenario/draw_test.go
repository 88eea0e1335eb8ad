package scenario

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/servers"
)

func parsed(t *testing.T, text string) *Scenario {
	t.Helper()
	s, err := Parse("drawn.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const drawsAll = `draw: [thresholds, flush]
workloads: {produce: {rate: 100}}
topics: [{name: orders}, {name: events, retention: drawn}]
faults: [{kind: power-loss, target: all, at: 5}, {kind: kill, target: n1+n2, at: 9}]
`

func TestTheScheduleHoldsWhatTheSeedDrew(t *testing.T) {
	s := parsed(t, drawsAll)
	if diff := cmp.Diff(s, parsed(t, string(s.YAML()))); diff != "" {
		t.Errorf("before the draw, it reads differently:\n%s", diff)
	}
	different, unsynced := map[servers.Thresholds]bool{}, 0
	for seed := range uint64(100) {
		plan := s.Drawn(seed)
		if diff := cmp.Diff(plan, s.Drawn(seed)); diff != "" {
			t.Fatalf("seed %d drawn twice:\n%s", seed, diff)
		}
		if diff := cmp.Diff(plan, parsed(t, string(plan.YAML())).Drawn(seed+1)); diff != "" {
			t.Fatalf("the schedule of seed %d changes with another seed:\n%s", seed, diff)
		}
		if kept := plan.Topics[1].Retention; kept < leastDrawnRetained || kept > mostDrawnRetained || plan.Topics[0].Retention != 0 {
			t.Errorf("seed %d: topics %+v", seed, plan.Topics)
		}
		if all := plan.Faults[0].Target == TargetAll; all == (plan.Flush == FlushNone) || plan.Faults[1].Target != "n1+n2" {
			t.Errorf("seed %d: flush %q with the faults %+v", seed, plan.Flush, plan.Faults)
		}
		different[plan.Thresholds] = true
		if plan.Flush == FlushNone {
			unsynced++
		}
	}
	if len(different) < 80 || unsynced < 10 || unsynced > 40 {
		t.Errorf("100 seeds gave %d sets of thresholds, and %d without fsync", len(different), unsynced)
	}
}

func TestWhatAScenarioSetsIsNotDrawn(t *testing.T) {
	free := parsed(t, drawsAll)
	set := parsed(t, drawsAll+"flush: sync\nthresholds: {snapshot_entries: 777}\nsim: {segment_bytes: 65536}\n")
	for seed := range uint64(20) {
		want := free.Drawn(seed).Thresholds
		want.SnapshotEntries, want.SegmentBytes = 777, 0
		if plan := set.Drawn(seed); plan.Thresholds != want || plan.Flush != "" {
			t.Errorf("seed %d: flush %q and %+v, want %+v", seed, plan.Flush, plan.Thresholds, want)
		}
	}
}

func TestWhatCannotBeDrawn(t *testing.T) {
	for text, want := range map[string]string{
		"topics: [a]\ndraw: [faults]":                 `"faults" cannot be drawn`,
		"topics: [a]\nthresholds: {segment_bytes: 5}": "5 is not between 1024",
		"topics: [{name: a, retention: random}]":      `"random" is not a duration`,
	} {
		if _, err := Parse("bad.yaml", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestMoreNodesLeaveATopicItsFewerReplicas(t *testing.T) {
	s := parsed(t, "nodes: 5\ntopics: [{name: all}, {name: two, replication: 2}, {name: four, replication: 4}]")
	for nodes, want := range map[int][3]int16{3: {3, 2, 3}, 7: {7, 2, 4}} {
		c, err := s.Resolve(Flags{Nodes: nodes})
		if err != nil {
			t.Fatal(err)
		}
		if got := [3]int16{c.Topics[0].Replication, c.Topics[1].Replication, c.Topics[2].Replication}; got != want {
			t.Errorf("%d nodes: %v replicas, want %v", nodes, got, want)
		}
	}
}
