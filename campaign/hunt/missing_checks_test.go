package hunt

import (
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/listing"
)

func TestACheckThatOnlyTheBaselineHasHadIsMadeAgain(t *testing.T) {
	s := withBaseline(t, bugsByPart{probePart: {wrongFetch}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Part == probePart { // something else keeps the first probe from the check
			o.Findings, o.Verdict = nil, listing.Holds
			o.Judged = failure.Scope{Checks: map[string][]int16{"brokers": nil}, Skipped: []string{"fetch"}}
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:fetch new")
}
