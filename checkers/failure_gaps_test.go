package checkers

import (
	"slices"
	"testing"
)

func TestAFailureExplainsOnlyTheGapsThatItCauses(t *testing.T) {
	const open, unread, short = "the final read of a-0 stopped at an open transaction", "a-0 on n1 was never read", "intervals 7 of 10"
	for violation, want := range map[string][]string{
		"txn-hanging/hanging-transaction@5": {open},
		"no-crash/panic@5":                  nil,
		"recovery/unrecovered@5":            {unread},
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

// afterCrashOfN1 is a report in which n1 has crashed, and coverage lacks this evidence.
func afterCrashOfN1(t *testing.T, missing ...string) *Report {
	t.Helper()
	r := reportOfViolations(t, "no-crash/panic@5")
	r.Verdicts[0].Violations[0].Nodes = []int32{1}
	r.Verdicts = append(r.Verdicts, Verdict{Checker: Coverage, Outcome: Inconclusive, Missing: missing})
	return r
}

func TestACrashExplainsOnlyTheGapsOfANodeThatStaysDown(t *testing.T) {
	const (
		n1Down   = "the cluster was " + unrecovered + " from fault 3, kill of n1"
		n2Down   = "the cluster was " + unrecovered + " from fault 3, kill of n2"
		n1Unread = "a-0 on n1 was never read"
		n2Unread = "b-0 on n2 was never read"
		rest     = "and 20 more"
	)
	for name, c := range map[string]struct {
		gap    string
		beside []string
		want   bool
	}{
		"its replica":                {n1Unread, []string{n1Down}, true},
		"it came back":               {n1Unread, nil, false},
		"another node stays down":    {n1Unread, []string{n2Down}, false},
		"another node's replica":     {n2Unread, []string{n1Down}, false},
		"its partition":              {"the last stable offset of a-0 could not be read at the end", []string{n1Down, n1Unread}, true},
		"another partition":          {"the last stable offset of b-0 could not be read at the end", []string{n1Down, n1Unread}, false},
		"a sum":                      {"replicas read to their end 5 of 6", []string{n1Down}, true},
		"too few faults":             {"faults 5 of 6", []string{n1Down}, true},
		"too few, for another node":  {"faults 5 of 6", []string{n2Down}, false},
		"too few, and it came back":  {"faults 5 of 6", []string{"intervals 7 of 10"}, false},
		"the rest of its own gaps":   {rest, []string{n1Down, n1Unread}, true},
		"the rest of unrelated gaps": {rest, []string{n1Down, n2Unread}, false},
	} {
		r := afterCrashOfN1(t, append([]string{c.gap}, c.beside...)...)
		if got := r.IsOfFailure(r.AllGaps()[0]); got != c.want {
			t.Errorf("%s: the crash explains %q is %t, want %t", name, c.gap, got, c.want)
		}
	}
}
