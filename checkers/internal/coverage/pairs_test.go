package coverage

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
)

func TestOnlyPairsThatCameAboutAreCounted(t *testing.T) {
	var p pairs
	write := func(from, to int64, retried bool) {
		p.add(&history.Operation{Invoke: from, Complete: to, Outcome: history.OK, Produce: &history.ProduceOp{Idempotent: true, Retried: retried}})
	}
	write(9, 15, true)
	write(19, 25, false) // it needed no other leader
	write(32, 35, true)  // it began after the leader was gone
	for range 2 {
		p.add(&history.Operation{Outcome: history.OK, Tagged: history.Tag(&history.Pair{Subject: "a group", Event: history.MetTimeout})})
	}
	got := p.reached([]*history.Fault{
		{Kind: chaos.Stop, Asked: 10, Effective: 11},
		{Kind: chaos.Kill, Asked: 20, Effective: 21},
		{Kind: chaos.Pause, Asked: 30, Effective: 31},
		{Kind: chaos.AnswerDrop, Asked: 10, Effective: 11, Evidence: []history.Evidence{{Requests: []string{"Fetch"}}}},
	})
	want := []string{"Fetch meets answer-drop", "a group meets its timeout", "a waiting idempotent write meets stop"}
	if !slices.Equal(got, want) {
		t.Errorf("the pairs are %q, want %q", got, want)
	}
}
