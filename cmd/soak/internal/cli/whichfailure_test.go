package cli

import (
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAnUnsafeSettingIsNotTheFailureToRepeat(t *testing.T) {
	r := checkers.OfSettings([]history.UnsafeSetting{{Setting: "min.insync.replicas=1"}})
	if f, err := chooseRepeatable(r, ""); err == nil {
		t.Errorf("it would repeat %+v", f)
	}
	crash := checkers.Verdict{Checker: checkers.NoCrash, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "panic"}}}
	r.Verdicts = append(r.Verdicts, crash)
	if f, err := chooseRepeatable(r, ""); err != nil || f.ID != "panic" {
		t.Errorf("got %+v, %v", f, err)
	}
}
