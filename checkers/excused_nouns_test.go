package checkers_test

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/checkers/internal/judge"
	"soak/results/narrate"
)

func TestASummaryHasWordsForEachKindThatAnExcuseTolerates(t *testing.T) {
	for _, e := range judge.ExcuseTable() {
		for _, kind := range e.Tolerated {
			r := &checkers.Report{Verdicts: []checkers.Verdict{{Excused: []checkers.Excused{{Kind: kind, Excuse: e.Excuse, Count: 1}}}}}
			if got := narrate.CountedCases(r, func(checkers.Excuse) bool { return true }); strings.HasPrefix(got, "1 case of") {
				t.Errorf("add %s to nounsOfKinds in results/narrate", kind)
			}
		}
	}
}
