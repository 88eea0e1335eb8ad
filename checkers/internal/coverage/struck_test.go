package coverage

import (
	"testing"

	"soak/history"
)

func TestOnlyConfirmedFaultsHaveMetTheirTransition(t *testing.T) {
	at := func(name history.Transition) *history.Aim { return &history.Aim{Transition: name, Node: 2, Time: 1} }
	faults := []*history.Fault{
		{Effective: 2, After: at(history.Truncating)},
		{Effective: 2, After: at(history.Truncating), Until: at(history.LeaderReturned)},
		{After: at(history.NodeStarting)},
		{Effective: 2},
	}
	if got, want := struck(faults), "faults met the transitions leader_returned, truncating (2 times)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got := struck(faults[2:]); got != "" {
		t.Errorf("without a confirmed aimed fault: %q", got)
	}
}
