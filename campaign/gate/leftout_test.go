package gate

import (
	"testing"
	"time"
)

func TestTheVerdictNamesWhatWasLeftOut(t *testing.T) {
	plan := Plan{LeftOut: []string{"tiered (a pod cannot fetch its plugin)"}}
	merged := widened(nil, plan.begin(Options{}, time.Time{}).result)
	if got := merged.Short().OneLine(); got != "No run was finished; left out: The gate did not run tiered (a pod cannot fetch its plugin)." {
		t.Error(got)
	}
}
