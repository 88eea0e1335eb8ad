package hunt

import (
	"slices"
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

func TestAGapThatAnOldFailureLeavesOnBothBuildsIsNoGap(t *testing.T) {
	unread := failure.Gap{What: "keyed-logs: keyed-0 was not read to its end"}
	further := failure.Gap{What: "acked-records: orders-0 was not read to its end"}
	missesFaults := func(o *Outcome) { o.Judged.MissedMinimums = map[string]int64{"disturbances": 3} }
	writesNothing := func(o *Outcome) { o.Judged.MissedMinimums = map[string]int64{"acknowledged records": 0} }
	adds := func(what string) func(*Outcome) {
		return func(o *Outcome) { o.Gaps = append(o.Gaps, failure.Gap{What: what}) }
	}
	endsEarly := func(o *Outcome) { o.Gaps = append(o.Gaps, failure.Gap{What: "it ended early"}) }
	nothing := func(*Outcome) {}
	for name, c := range map[string]struct {
		here, onBaseline func(*Outcome)
		want             listing.Verdict
	}{
		"on both":                 {nothing, nothing, listing.Holds},
		"only here":               {nothing, func(o *Outcome) { o.Gaps = nil }, listing.Inconclusive},
		"of a further checker":    {func(o *Outcome) { o.Gaps = append(o.Gaps, further) }, nothing, listing.Inconclusive},
		"both miss faults":        {missesFaults, missesFaults, listing.Inconclusive},
		"both write nothing":      {writesNothing, writesNothing, listing.Inconclusive},
		"in a further partition":  {adds("keyed-logs: keyed-1 was not read to its end"), nothing, listing.Inconclusive},
		"for another reason":      {adds("keyed-logs: no key was compacted"), adds("keyed-logs: no look-up was made"), listing.Inconclusive},
		"both end early":          {endsEarly, endsEarly, listing.Inconclusive},
		"the baseline is starved": {nothing, func(o *Outcome) { o.Starved = true }, listing.Inconclusive},
		"it covers less here":     {func(o *Outcome) { o.Judged.MissedMinimums = map[string]int64{"failover": 0} }, nothing, listing.Inconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			old := bugsByPart{defaultPart: {lossAfter("kill")}}
			s := withBaseline(t, old, old)
			s.change = func(task *Task, o *Outcome) {
				if !strings.HasPrefix(task.schedule(), string(defaultPart)) {
					return
				}
				o.Gaps, o.Judged.Faults = []failure.Gap{unread}, []string{"kill"}
				if task.OnBaseline {
					c.onBaseline(o)
				} else {
					c.here(o)
				}
			}
			r := s.hunt(20 * time.Minute)
			isNamed := strings.Contains(r.Sentence, "untested, as on the baseline: a part of keyed-logs")
			if r.Verdict != c.want || isNamed != (c.want == listing.Holds) {
				t.Errorf("%s: %s", r.Verdict, r.Sentence)
			}
		})
	}
}

func TestADifferenceThatNeitherBuildConfirmsIsNoGap(t *testing.T) {
	const sentence = "Fetch leaves out the record at offset 0"
	stall := failure.Finding{Name: named("wrong-value:Fetch.Records"), Rank: failure.WrongData, Sentence: sentence + "; a consumer lacks it"}
	milder := stall
	milder.Rank = failure.Hang
	unconfirmed := failure.Gap{What: "sequences: this was seen, and could not be confirmed: " + sentence}
	undecided := failure.Gap{What: "sequences: the search left 1 sequence undecided"}
	for name, c := range map[string]struct {
		gaps       []failure.Gap
		onBaseline []failure.Finding
		want       listing.Verdict
	}{
		"on both":              {[]failure.Gap{unconfirmed}, []failure.Finding{stall}, listing.Holds},
		"only here":            {[]failure.Gap{unconfirmed}, nil, listing.Inconclusive},
		"milder there":         {[]failure.Gap{unconfirmed}, []failure.Finding{milder}, listing.Inconclusive},
		"beside a further gap": {[]failure.Gap{unconfirmed, undecided}, []failure.Finding{stall}, listing.Inconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, nil, nil)
			s.change = func(task *Task, o *Outcome) {
				if task.kind() != searchPart {
					return
				}
				o.Stalls, o.Gaps, o.Verdict = []failure.Finding{stall}, c.gaps, listing.Inconclusive
				if task.OnBaseline {
					o.Stalls = slices.Clone(c.onBaseline)
				}
			}
			if r := s.hunt(time.Hour); r.Verdict != c.want {
				t.Errorf("%s: %s", r.Verdict, r.Sentence)
			}
		})
	}
}
