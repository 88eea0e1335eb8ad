package checkers

import "testing"

func TestNoCheckerHoldsOnAnEmptyHistory(t *testing.T) {
	for _, name := range []string{"profile", "attached", "watched"} {
		s := recorded(t, recordedDir+"/"+name)
		s.Ops, s.Events = nil, nil
		for _, v := range reportOf(s).Verdicts {
			if v.Outcome == Holds {
				t.Errorf("%s: %s holds: %s", name, v.Checker, v.Reason)
			}
		}
	}
}
