package checkers

import (
	"testing"

	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

func TestWhatATrialOfExtremesMissesRanksAsLostData(t *testing.T) {
	for signature, want := range map[string]failure.Rank{"lost-data.records": failure.Loss, "wrong-data.records": failure.WrongData} {
		finding := &history.SearchFinding{Signature: signature, Impact: string(clientharm.Data)}
		violation := Violation{Kind: "forgotten", Facts: Facts{Symptom: signature, Sequence: finding}}
		r := &Report{Outcome: Violated, Verdicts: []Verdict{{Checker: Sequences, Outcome: Violated, Violations: []Violation{violation}}}}
		if got := r.Failures()[0].Rank; got != want {
			t.Errorf("%s has the rank %v, want %v", signature, got, want)
		}
	}
}
