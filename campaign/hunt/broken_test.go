package hunt

import (
	"strings"
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/listing"
)

func TestOnlyAFeatureThatBothBuildsHaveBrokenIsNoGap(t *testing.T) {
	broken := failure.Gap{What: "transactions do not work: INVALID_TXN_STATE", IsBrokenFeature: true}
	otherError := failure.Gap{What: "transactions do not work: NOT_COORDINATOR", IsBrokenFeature: true}
	unconfirmed := failure.Gap{What: "no fault was confirmed"}
	for name, c := range map[string]struct {
		here, onBaseline []failure.Gap
		want             listing.Verdict
	}{
		"on both":              {[]failure.Gap{broken}, []failure.Gap{broken}, listing.Holds},
		"only here":            {[]failure.Gap{broken}, nil, listing.Inconclusive},
		"with another error":   {[]failure.Gap{broken}, []failure.Gap{otherError}, listing.Inconclusive},
		"beside a further gap": {[]failure.Gap{broken, unconfirmed}, []failure.Gap{broken, unconfirmed}, listing.Inconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, nil, nil)
			s.change = func(task *Task, o *Outcome) {
				gaps := c.here
				if task.OnBaseline {
					gaps = c.onBaseline
				}
				if task.schedule() != "" && gaps != nil {
					o.Gaps, o.Verdict = gaps, listing.Inconclusive
				}
			}
			r := s.hunt(30 * time.Minute)
			isNamed := strings.Contains(r.Sentence, "untested, as on the baseline: "+broken.What)
			if r.Verdict != c.want || isNamed != (c.want == listing.Holds) {
				t.Errorf("%s: %s", r.Verdict, r.Sentence)
			}
		})
	}
}
