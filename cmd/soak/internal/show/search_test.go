package show

import (
	"fmt"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAFindingNamesItsVersionsIfTheyAreFew(t *testing.T) {
	for want, f := range map[string]history.SearchFinding{
		"":                      {Seen: 2, Versions: []int16{0}},
		" (7 times, in v0, v1)": {Seen: 7, Versions: []int16{0, 1}},
		" (7 times)":            {Seen: 7, Versions: []int16{0, 1, 2, 3}},
	} {
		if got := where(&f); got != want {
			t.Errorf("%+v gives %q, want %q", f, got, want)
		}
	}
}

func TestTheFirstScreenNamesFiveFindingsByTheirFailuresNumbers(t *testing.T) {
	run, verdict := &history.Run{Search: &history.Search{}}, checkers.Verdict{Checker: checkers.Sequences, Outcome: checkers.Violated}
	for i := range 30 {
		name := fmt.Sprint("Field", i+1)
		run.Search.Findings = append(run.Search.Findings, history.SearchFinding{
			Harm: "wrong-value", Signature: name, Sentence: name + " is wrong", Impact: "hang", Consequence: "a consumer waits", Steps: []string{"a step"},
		})
	}
	for i, f := range run.Search.Findings {
		facts := checkers.Facts{Symptom: f.Signature, Sequence: &run.Search.Findings[i]}
		verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: f.Harm, Facts: facts})
	}
	lines := Findings(Style{}, run, &checkers.Report{Verdicts: []checkers.Verdict{verdict}}, false)
	if len(lines) != 7 || strings.Join(strings.Fields(lines[3]), " ") != "4 hang Field4 is wrong; a consumer waits" || !strings.Contains(lines[5], "25 more") {
		t.Errorf("the screen is\n%s", strings.Join(lines, "\n"))
	}
}
