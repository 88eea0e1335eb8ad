package hunt

import (
	"slices"
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/listing"
	"soak/results/track"
)

// These tests try to hide a regression from the comparison with a baseline, or to feign one.

// probes makes the probes of the hunted build give these results, and the last one from then on.
func (s *fakeServer) probes(results ...[]failure.Finding) {
	s.change = func(task *Task, o *Outcome) {
		if task.kind() != probePart || task.OnBaseline {
			return
		}
		o.Findings = slices.Clone(results[0])
		if o.Verdict = listing.Holds; len(o.Findings) > 0 {
			o.Verdict = listing.Violated
		}
		results = results[min(1, len(results)-1):]
	}
}

func TestACheckThatWasRareIsNewOnABuildThatAlwaysFailsIt(t *testing.T) {
	s := withBaseline(t, nil, nil)
	s.probes([]failure.Finding{wrongFetch}, nil)
	s.wantComparisons(s.hunt(10*time.Minute), "holds: probe:fetch rare")
	s.build = "second"
	s.probes([]failure.Finding{wrongFetch})
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:fetch new")
}

func TestAnOldResultOfACheckErasesNoWorseOne(t *testing.T) {
	loses := failure.Finding{Name: named(wrongFetch.ID), Rank: failure.Loss, Versions: []int16{4, 5}}
	s := withBaseline(t, nil, bugsByPart{probePart: {wrongFetch}})
	s.probes([]failure.Finding{loses}, []failure.Finding{wrongFetch})
	r := s.hunt(10 * time.Minute)
	s.wantComparisons(r, "inconclusive: probe:fetch old, probe:fetch undecided")
	if rank := r.Failures[0].Rank; rank != failure.Loss {
		t.Errorf("the row has the rank %v", rank)
	}
}

func TestACheckThatTheBaselineSkippedIsNoNewFeature(t *testing.T) {
	later := failure.Finding{Name: named("probe:later"), Rank: failure.Hang, Versions: []int16{1}}
	s := withBaseline(t, bugsByPart{probePart: {later}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline {
			o.Judged.Skipped = []string{"further-checks"}
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "inconclusive: probe:later undecided")
}

func TestAnOldFailureMakesNoProofOfWhatWasNotJudged(t *testing.T) {
	old := bugsByPart{probePart: {wrongFetch}, defaultPart: {lossAfter("kill")}, randomPart: {lossAfter("kill")}}
	for name, change := range map[string]func(*Task, *Outcome){
		"checks": func(task *Task, o *Outcome) {
			if task.kind() == probePart && task.OnBaseline {
				o.Judged.Checks["commit"] = nil
			} else if task.kind() == probePart {
				o.Judged.Skipped = []string{"further-checks"}
			}
		},
		"a feature that is no longer offered": func(task *Task, o *Outcome) {
			if task.kind() == probePart && task.OnBaseline {
				o.Judged.Checks["commit"] = nil
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, old, old)
			s.change = change
			s.wantComparisons(s.hunt(10*time.Minute), "inconclusive: probe:fetch old, records-lost after kill old")
		})
	}
}

func TestWhatEachSearchShowsIsNotRare(t *testing.T) {
	bugs := bugsByPart{searchPart: {wrongError}}
	for want, baseline := range map[string]bugsByPart{"inconclusive: wrong-error:Produce undecided": nil, "holds: wrong-error:Produce old": bugs} {
		s := withBaseline(t, bugs, baseline)
		s.change = func(task *Task, o *Outcome) {
			if task.Repeat != nil {
				miss(o)
			}
		}
		s.wantComparisons(s.hunt(20*time.Minute), want)
	}
}

func TestALossWithAnOpenCauseExcusesNoOtherUntried(t *testing.T) {
	open := lossAfter("kill or pause")
	s := withBaseline(t, bugsByPart{defaultPart: {open}}, bugsByPart{defaultPart: {open}})
	s.wantComparisons(s.hunt(time.Hour), "holds: records-lost after kill or pause old")
	s.build, s.bugs = "second", bugsByPart{defaultPart: {open}, randomPart: {lossAfter("pause")}}
	s.wantComparisons(s.hunt(2*time.Hour), "violated: records-lost after kill or pause old, records-lost after pause new")
}

func TestTheRateOfAnEarlierBuildAccusesNoLaterOne(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.wantComparisons(s.hunt(time.Hour), "violated: records-lost after kill new")
	s.build = "second"
	hasShown := false
	s.change = func(task *Task, o *Outcome) {
		if hasShown && len(o.Findings) > 0 {
			miss(o)
		}
		hasShown = hasShown || len(o.Findings) > 0
	}
	s.wantComparisons(s.hunt(time.Hour), "inconclusive: records-lost after kill undecided")
}

func TestALongHuntGoesOnWithALossThatSeldomRepeats(t *testing.T) {
	old := bugsByPart{searchPart: {wrongOffset}}
	s := withBaseline(t, old, old)
	tries := 0
	s.change = func(task *Task, o *Outcome) {
		tries += btoi(task.OnBaseline && task.Repeat != nil)
		if !task.Quick && (!task.OnBaseline || tries <= track.RareAfter+1) {
			miss(o)
		}
	}
	s.wantComparisons(s.hunt(time.Hour), "holds: wrong-value:ListOffsets old")
	if tries <= track.RareAfter+1 {
		t.Errorf("the baseline had %d tries", tries)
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
