package lineage

import (
	"testing"

	"soak/history"
)

// A leader is blamed for an acknowledgement only if its later state in the same epoch proves it.
func TestAnAcknowledgementIsAboveTheHighWatermarkOnlyIfALaterStateProvesIt(t *testing.T) {
	state := func(at, high int64, epoch int32) *history.Event {
		return &history.Event{Node: 3, Boot: 1, Time: at, Body: &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: epoch, HighWatermark: high}}
	}
	op := &history.Operation{Node: 3, Complete: 10, Outcome: history.OK, Produce: &history.ProduceOp{Offsets: []int64{100, 101}}}
	for name, tc := range map[string]struct {
		said []*history.Event
		want string
	}{
		"still below": {[]*history.Event{state(5, 100, 1), state(15, 100, 1)}, "although its high watermark is 100"},
		"grew to it":  {[]*history.Event{state(5, 90, 1), state(15, 100, 1)}, "although its high watermark is at most 100"},
		"grew past":   {[]*history.Event{state(5, 100, 1), state(15, 102, 1)}, ""},
		"never again": {[]*history.Event{state(5, 100, 1)}, ""},
		"new epoch":   {[]*history.Event{state(5, 100, 1), state(15, 100, 2)}, ""},
	} {
		l := &LostWrite{write: op, leaderStates: tc.said}
		if got := l.AboveWatermark(op); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}
