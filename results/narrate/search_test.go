package narrate

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestASearchNamesAKnownBug(t *testing.T) {
	found := checkers.Violation{Kind: "refused", Sentence: "CreateTopics is refused", Facts: checkers.Facts{KnownFlaw: "KAFKA-14337"}}
	report := &checkers.Report{
		Outcome:  checkers.Violated,
		Verdicts: []checkers.Verdict{{Checker: "sequences", Outcome: checkers.Violated, Violations: []checkers.Violation{found}}},
	}
	rows := Narrator{Run: &history.Run{Search: &history.Search{Alone: true}}}.Summary(report, 0).Rows
	if !slices.ContainsFunc(rows, func(r Row) bool { return strings.Contains(r.Text, "known bug of Kafka (KAFKA-14337)") }) {
		t.Errorf("no row names the bug: %v", rows)
	}
}
