package track

import (
	"math"
	"testing"
)

func TestMissFollowsTheRuleOfSuccession(t *testing.T) {
	for _, c := range []struct {
		shown, runs, clean int
		want               float64
	}{
		{3, 3, 0, 1},
		{0, 0, 1, 1.0 / 2},
		{1, 2, 1, 1.0 / 2},
		{2, 2, 3, 1.0 / 20},
		{4, 4, 4, 1.0 / 126},
	} {
		if got := Miss(c.shown, c.runs, c.clean); math.Abs(got-c.want) > 1e-12 {
			t.Errorf("%+v: the chance is %v", c, got)
		}
	}
}

// The manual has the first two rows.
func TestARarerFailureNeedsMoreCleanRuns(t *testing.T) {
	for before, want := range map[Evidence]int{{Shown: 1}: 20, {Shown: 9}: 2, {Shown: 2}: 5, {Shown: 1, Clean: 1}: 39} {
		if got := ByChance.CleanNeeded(before); got != want {
			t.Errorf("after %+v it takes %d clean runs, want %d", before, got, want)
		}
	}
}
