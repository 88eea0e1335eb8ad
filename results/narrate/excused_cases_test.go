package narrate

import (
	"testing"

	"soak/checkers"
)

func TestExcusedCasesAreNamed(t *testing.T) {
	r := &checkers.Report{Verdicts: []checkers.Verdict{{Excused: []checkers.Excused{
		{Kind: "groundless-error", Excuse: "unsteady-cluster", Count: 86, Codes: map[string]int64{"NOT_ENOUGH_REPLICAS_AFTER_APPEND": 86}},
		{Kind: "failover-late", Excuse: "other-fault", Count: 1},
		{Kind: "lost-prefix", Excuse: "retention", Count: 500},
	}}}}
	const want = "86 responses of NOT_ENOUGH_REPLICAS_AFTER_APPEND and 1 late failover"
	if got := CountedCases(r, Weakens); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
