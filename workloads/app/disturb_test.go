package app

import (
	"testing"

	"soak/history"
)

func TestAnUntestedFailoverIsAGapIfThereAreOtherNodes(t *testing.T) {
	for brokers, want := range map[int]int{1: 0, 3: 1} {
		gaps := 0
		r := &trial{env: Env{Brokers: make([]string, brokers), Gap: func(history.Gap) { gaps++ }}}
		r.reportUntestedFailover(1, "orders-0 is unavailable")
		if gaps != want || gaps+len(r.app.Warnings) != 1 {
			t.Errorf("with %d brokers: %d gaps and the warnings %q, want %d gaps and one report", brokers, gaps, r.app.Warnings, want)
		}
	}
}
