package checkers

import (
	"slices"
	"testing"
)

func TestAFailureExplainsOnlyTheGapsThatItCauses(t *testing.T) {
	const open, unread, short = "the final read of a-0 stopped at an open transaction", "a-0 on n1 was never read", "intervals 7 of 10"
	for violation, want := range map[string][]string{
		"txn-hanging/hanging-transaction@5": {open},
		"no-crash/panic@5":                  {unread},
		"no-duplicates/duplicate@5":         nil,
	} {
		for _, what := range []string{open, unread, short} {
			gap := Gap{}
			gap.What = what
			if got := reportOfViolations(t, violation).IsOfFailure(gap); got != slices.Contains(want, what) {
				t.Errorf("%s explains %q is %t", violation, what, got)
			}
		}
	}
}

func TestAnOutageExplainsItsOwnUndecidedCases(t *testing.T) {
	for kind, want := range map[string]bool{"reader-stuck": true, "txn-overdue": false} {
		r := reportOfViolations(t, "read-committed/reader-stuck@5")
		r.Verdicts[0].Totals.Kinds = map[string]int64{"reader-stuck": 1}
		r.Verdicts[0].Excused = []Excused{{Kind: kind, Ruling: RulingInconclusive, Example: "it waited"}}
		gap := Gap{}
		gap.What = "it waited; too little of that time was free of faults"
		if got := r.IsOfFailure(gap); got != want {
			t.Errorf("a stuck reader explains an undecided %s is %t", kind, got)
		}
	}
}

func TestACrashExplainsTooFewFaultsOnlyIfItsNodeStaysDown(t *testing.T) {
	for other, want := range map[string]bool{"the cluster was " + unrecovered + " from fault 3": true, "intervals 7 of 10": false} {
		r := reportOfViolations(t, "no-crash/panic@5")
		r.Verdicts = append(r.Verdicts, Verdict{Checker: Coverage, Missing: []string{"faults 5 of 6", other}})
		if got := r.IsOfFailure(r.AllGaps()[0]); got != want {
			t.Errorf("beside %q, it is %t", other, got)
		}
	}
}
