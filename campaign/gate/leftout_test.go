package gate

import (
	"testing"
	"time"
)

func TestTheVerdictNamesWhatWasLeftOut(t *testing.T) {
	plan := Plan{LeftOut: []string{"tiered (a pod cannot fetch its plugin)"}}
	merged := widened(nil, plan.begin(Options{}, time.Time{}).result)
	if got := merged.Limits(); got != "; left out: tiered (a pod cannot fetch its plugin)" {
		t.Error(got)
	}
	if _, lines := merged.Short(); len(lines) != 1 || lines[0].Label != "left out" {
		t.Errorf("the verdict has the lines %v", lines)
	}
}
