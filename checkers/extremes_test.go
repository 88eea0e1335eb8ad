package checkers

import (
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
)

func TestATrialOfExtremesHoldsOnlyIfItHasTriedEachValue(t *testing.T) {
	finding := []history.SearchFinding{{Harm: "crash", Signature: "a.ms", Sentence: "with a.ms=0, a node ends"}}
	for _, c := range []struct {
		outcome  history.ValueOutcome
		findings []history.SearchFinding
		want     Outcome
		says     string
	}{
		{history.ValueHeld, nil, Holds, "1 held"},
		{history.ValueStopsService, nil, Holds, "1 without service"},
		{history.ValueUntried, nil, Inconclusive, "before it had tried 1 value"},
		{history.ValueViolated, finding, Violated, "a.ms=0"},
	} {
		s := recorded(t, filepath.Join(recordedDir, "profile"))
		trial := &history.ExtremesTrial{Starts: 1, Values: []history.TriedValue{{Step: "broker a.ms=0", Outcome: c.outcome}}}
		s.Run.Search = &history.Search{End: 1, Findings: c.findings, Extremes: trial}
		if v := verdictIn(reportOf(s), Sequences); v.Outcome != c.want || !strings.Contains(v.Reason, c.says) {
			t.Errorf("with a value that is %s, it is %s: %s", c.outcome, v.Outcome, v.Reason)
		}
	}
}
