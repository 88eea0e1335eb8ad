package runloop

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

func TestAFaultOfClientsPassesOverNodesThatLeadNothing(t *testing.T) {
	v := newView(&scenario.Scenario{Nodes: 3})
	v.AllTopics = true
	led := &history.Apply{Index: 7, Term: 3, Outcome: history.Applied, Changes: []history.PartitionChange{{Topic: "a", Leader: 3}}}
	v.event(&history.Event{Node: 2, Boot: 1, Body: led})
	anyNode := scenario.Target{Role: scenario.TargetAny}
	if got := v.withIdleLinks(anyNode, scenario.Fault{Kind: chaos.ClientsCut}, nil); !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("it passes over %v", got)
	}
	if got := v.withIdleLinks(anyNode, scenario.Fault{Kind: chaos.ClientsCut}, []int32{3}); got != nil {
		t.Errorf("while the only leader has another fault, it passes over %v", got)
	}
	if got := v.withIdleLinks(anyNode, scenario.Fault{Kind: chaos.Kill}, nil); got != nil {
		t.Errorf("a kill passes over %v", got)
	}
}

func TestAPartitionInwardsPassesOverNodesThatNobodyFetchesFrom(t *testing.T) {
	v := newView(&scenario.Scenario{Nodes: 3})
	v.AllTopics = true
	changes := []history.PartitionChange{{Topic: "a", Leader: 3, Replicas: []int32{3, 1}}, {Topic: "alone", Leader: 2, Replicas: []int32{2}}}
	v.event(&history.Event{Node: 2, Boot: 1, Body: &history.Apply{Index: 7, Term: 3, Outcome: history.Applied, Changes: changes}})
	v.leader = 1
	for way, want := range map[string][]int32{chaos.WayIn: {2}, chaos.WayOut: nil} {
		f := scenario.Fault{Kind: chaos.OneWay, Parameters: chaos.Parameters{Way: way}}
		if got := v.withIdleLinks(scenario.Target{Role: scenario.TargetFollower}, f, nil); !slices.Equal(got, want) {
			t.Errorf("with way: %s, it passes over %v", way, got)
		}
	}
}

func TestOnlyAFaultThatNobodyAskedForMayMeetIdleLinks(t *testing.T) {
	for _, isOptional := range []bool{true, false} {
		s := resolved(t, "partition", scenario.Flags{})
		s.Optional = isOptional
		f := newFake(t, s, 1)
		f.injectErr = func(chaos.Spec) error { return chaos.ErrIdle }
		f.run(20 * time.Minute)
		if x := f.faults[0]; x.Idle != isOptional || x.Proven() || x.Healed == 0 {
			t.Errorf("in a scenario that is optional (%v): %+v", isOptional, x)
		}
	}
}
