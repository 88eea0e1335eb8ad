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
