package checkers

import (
	"testing"

	"soak/chaos"
	"soak/history"
)

// A proxy that closes idle connections turns each late request into a dropped one.
func TestLateRequestsMustReachABroker(t *testing.T) {
	for answered, want := range []int{1, 0} {
		f := &history.Fault{ID: 1, Kind: chaos.RequestLate, Request: history.RequestEndTxn, Asked: 1, Effective: 2, Evidence: []history.Evidence{
			{Phase: "during", Count: 9}, {Phase: "after", Count: int64(answered)},
		}}
		if missing := unproven([]*history.Fault{f}); len(missing) != want {
			t.Errorf("%d answered: %q", answered, missing)
		}
	}
}
