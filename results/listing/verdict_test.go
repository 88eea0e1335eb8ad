package listing

import (
	"testing"

	"soak/history/failure"
	"soak/results/track"
)

func TestNoExcusedFailureClosesAGap(t *testing.T) {
	excused := []Standing{{Accepted: "ana"}, {Comparison: track.Old}, {Comparison: track.SetAside}, {Presence: track.Gone}}
	gap, breakdown := []failure.Gap{{What: "too few faults"}}, []failure.Gap{{OfHarness: true}}
	for name, c := range map[string]struct {
		findings []Standing
		gaps     []failure.Gap
		want     Verdict
	}{
		"only excused failures":   {excused, nil, Holds},
		"beside a gap":            {excused, gap, Inconclusive},
		"beside a breakdown":      {excused, breakdown, HarnessFailed},
		"one is not compared":     {[]Standing{{Comparison: track.NotCompared}}, nil, Inconclusive},
		"harm beside a breakdown": {[]Standing{{}}, breakdown, Violated},
		"half of the runs":        {nil, TooFewJudged("seeds", 2, 4), Holds},
		"fewer than half":         {nil, TooFewJudged("seeds", 2, 5), Inconclusive},
	} {
		if got := Decide(c.findings, c.gaps); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
