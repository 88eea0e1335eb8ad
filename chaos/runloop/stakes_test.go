package runloop

import (
	"slices"
	"testing"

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
	if got := v.withoutClients(anyNode, chaos.ClientsCut, nil); !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("it passes over %v", got)
	}
	if got := v.withoutClients(anyNode, chaos.ClientsCut, []int32{3}); got != nil {
		t.Errorf("while the only leader has another fault, it passes over %v", got)
	}
	if got := v.withoutClients(anyNode, chaos.Kill, nil); got != nil {
		t.Errorf("a kill passes over %v", got)
	}
}
