package state

import (
	"fmt"
	"testing"

	"soak/history"
	"soak/history/traffic"
)

func TestAHistoryFollowsTheEventsOnTheRunnersClock(t *testing.T) {
	entry := func(node int32, at int64, index uint64, outcome string, leader int32) *history.Event {
		changes := []history.PartitionChange{{Leader: leader, ISR: []int32{leader}, Gone: leader < 0}}
		return &history.Event{Node: node, Boot: 1, Seq: index, Time: at, Body: &history.Apply{Index: index, Outcome: outcome, Changes: changes}}
	}
	r := Reader{Clocks: Clocks{}}
	r.Clocks.Add(&traffic.Clock{Node: 2, Boot: 1, Seq: 2, Ahead: 100})
	var past History
	for _, e := range []*history.Event{
		entry(2, 10, 1, history.Applied, 1),
		entry(2, 120, 2, history.Applied, 2), // its clock has jumped
		entry(3, 30, 1, history.Applied, 1),  // a late node repeats an entry
		entry(1, 40, 3, history.Refused, 3),
		{Time: 50, Body: &history.PartitionSeen{Leader: 1, ISR: []int32{1, 2, 3}, Offline: []int32{2}}},
		entry(1, 60, 4, history.Applied, 3),
		entry(3, 55, 5, history.Applied, -1), // it cannot precede entry 4
	} {
		states, _ := r.Read(e)
		for _, s := range states {
			past = past.With(s)
		}
	}
	for at, want := range map[int64]string{9: "", 10: "1 [1]", 20: "2 [2]", 49: "2 [2]", 59: "1 [1 3]", 60: ""} {
		got := ""
		if s := past.At(at); s.Exists() {
			got = fmt.Sprint(s.Leader, s.ISR)
		}
		if got != want {
			t.Errorf("at %d, leader and ISR are %q, want %q", at, got, want)
		}
	}
	if at := past.Last().At; at != 60 {
		t.Errorf("the last state begins at %d, want 60", at)
	}
}
