package hunt

import (
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/listing"
)

// These tests try to hide a regression from the comparison with a baseline, or to feign one.

func TestWhatEachSearchShowsIsNotSetAside(t *testing.T) {
	bugs := bugsByPart{searchPart: {wrongError}}
	for want, baseline := range map[string]bugsByPart{"violated: wrong-error:Produce new": nil, "holds: wrong-error:Produce old": bugs} {
		s := withBaseline(t, bugs, baseline)
		s.change = func(task *Task, o *Outcome) {
			if task.Repeat != nil {
				miss(o)
			}
		}
		s.wantComparisons(s.hunt(4*time.Hour), want)
	}
}

func TestALossWithAnOpenCauseExcusesNoOtherUntried(t *testing.T) {
	open := lossAfter("kill or pause")
	s := withBaseline(t, bugsByPart{defaultPart: {open}}, bugsByPart{defaultPart: {open}})
	s.wantComparisons(s.hunt(time.Hour), "holds: records-lost after kill or pause old")
	s.build, s.bugs = "second", bugsByPart{defaultPart: {open}, randomPart: {lossAfter("pause")}}
	s.wantComparisons(s.hunt(2*time.Hour), "violated: records-lost after kill or pause old, records-lost after pause new")
}

func TestASmallLossOfTheBaselineExcusesNoLargeOne(t *testing.T) {
	for lost, want := range map[int64]string{9: "holds: records-lost after kill old", 1000: "violated: records-lost after kill new"} {
		small, large := lossAfter("kill"), lossAfter("kill")
		small.Damage.Losses, large.Damage.Losses = 1, lost
		s := withBaseline(t, bugsByPart{defaultPart: {large}}, bugsByPart{defaultPart: {small}})
		s.wantComparisons(s.hunt(time.Hour), want)
	}
}

func TestAnAnomalyIsOldOnlyIfTheBaselineHasItToo(t *testing.T) {
	hang := failure.Finding{Name: named("unanswered"), Rank: failure.Hang, Sentence: "Fetch gets no response"}
	otherHang := hang
	otherHang.Sentence = "Produce gets no response"
	for name, c := range map[string]struct {
		ofBaseline []failure.Finding
		want       string
	}{
		"the same":        {[]failure.Finding{hang}, "holds: unanswered old"},
		"another request": {[]failure.Finding{otherHang}, "inconclusive: unanswered "},
		"none":            {nil, "inconclusive: unanswered "},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, nil, nil)
			s.change = func(task *Task, o *Outcome) {
				switch {
				case task.kind() != randomPart || task.Seed != 1:
				case task.OnBaseline:
					o.Stalls = c.ofBaseline
				default:
					o.Folder, o.Clean, o.Verdict = s.newFolder(), false, listing.Inconclusive
					o.Stalls = []failure.Finding{hang}
					o.Stalls[0].Folder = o.Folder
				}
			}
			s.wantComparisons(s.hunt(time.Hour), c.want)
			s.wantComparisons(s.hunt(time.Hour), c.want) // the journal has the baseline's run
		})
	}
}
