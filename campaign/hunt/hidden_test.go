package hunt

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"soak/history/failure"
	"soak/internal/shard"
	"soak/results/huntreport"
)

// These tests try to hide a regression from the comparison with a baseline, or to feign one.

// probes makes the probes of the hunted build give these results, and the last one from then on.
func (s *fakeServer) probes(results ...[]huntreport.Finding) {
	s.change = func(task *Task, o *Outcome) {
		if task.kind() != probePart || task.OnBaseline {
			return
		}
		o.Findings, o.Passed = slices.Clone(results[0]), versionsThatPass(results[0])
		if o.Verdict = huntreport.Holds; len(o.Findings) > 0 {
			o.Verdict, o.Working = huntreport.Violated, nil
		}
		results = results[min(1, len(results)-1):]
	}
}

func TestACheckThatWasRareIsNewOnABuildThatAlwaysFailsIt(t *testing.T) {
	s := withBaseline(t, nil, nil)
	s.probes([]huntreport.Finding{wrongFetch}, nil)
	s.wantComparisons(s.hunt(10*time.Minute), "holds: probe:fetch rare")
	s.build = "second"
	s.probes([]huntreport.Finding{wrongFetch})
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:fetch new")
}

func TestAnOldResultOfACheckErasesNoWorseOne(t *testing.T) {
	loses := huntreport.Finding{ID: wrongFetch.ID, Rank: failure.Loss, Versions: []int16{4, 5}}
	s := withBaseline(t, nil, bugsByPart{probePart: {wrongFetch}})
	s.probes([]huntreport.Finding{loses}, []huntreport.Finding{wrongFetch})
	r := s.hunt(10 * time.Minute)
	s.wantComparisons(r, "inconclusive: probe:fetch undecided")
	if rank := r.Failures[0].Rank; rank != failure.Loss {
		t.Errorf("the row has the rank %v", rank)
	}
}

func TestACheckThatTheBaselineSkippedIsNoNewFeature(t *testing.T) {
	later := huntreport.Finding{ID: "probe:later", Rank: failure.Hang, Versions: []int16{1}}
	s := withBaseline(t, bugsByPart{probePart: {later}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline {
			o.Untested = []string{"further-checks"}
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "inconclusive: probe:later undecided")
}

func TestAnOldFailureMakesNoProofOfWhatWasNotJudged(t *testing.T) {
	old := bugsByPart{probePart: {wrongFetch}, defaultPart: {lossAfter("kill")}, randomPart: {lossAfter("kill")}}
	for name, change := range map[string]func(*Task, *Outcome){
		"checks": func(task *Task, o *Outcome) {
			if o.Untested = []string{"further-checks"}; task.OnBaseline {
				o.Untested, o.Working = nil, []string{"commit"}
			}
		},
		"a feature that is no longer offered": func(task *Task, o *Outcome) {
			if o.Working = []string{"produce"}; task.OnBaseline {
				o.Working = []string{"commit"}
			}
		},
		"losses": func(_ *Task, o *Outcome) { o.LossUnjudged = true },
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
		if !task.Quick && (!task.OnBaseline || tries <= rareAfter+1) {
			miss(o)
		}
	}
	s.wantComparisons(s.hunt(time.Hour), "holds: wrong-value:ListOffsets old")
	if tries <= rareAfter+1 {
		t.Errorf("the baseline had %d tries", tries)
	}
}

func TestShardsWithAnOldFailureHideNoWorseOne(t *testing.T) {
	worse := wrongError
	worse.Rank = failure.WrongData
	shardWith := func(number int, hunted huntreport.Finding) *huntreport.Result {
		s := withBaseline(t, bugsByPart{searchPart: {hunted}}, bugsByPart{searchPart: {wrongError}})
		s.shard = shard.Part{Number: number, Of: 3}
		s.change = func(task *Task, o *Outcome) {
			o.Clean = o.Clean || (task.Repeat != nil && o.Findings[0].Rank < task.Repeat.Rank)
		}
		return s.hunt(10 * time.Minute)
	}
	whole := huntreport.Merge([]*huntreport.Result{shardWith(1, wrongError), shardWith(2, worse), shardWith(3, wrongError)}, "")
	newFakeServer(t).wantComparisons(whole, "violated: wrong-error:Produce new")
}

// On such a server, an old failure ends each run at another time, and each run shows other
// symptoms.
func TestAServerWhoseRunsAllEndEarlyCanHold(t *testing.T) {
	for _, c := range []struct {
		rank    failure.Rank
		repeats bool
		want    huntreport.Verdict
	}{
		{failure.FailingRequest, false, huntreport.Holds},
		{failure.FailingRequest, true, huntreport.Inconclusive},
		{failure.WrongData, false, huntreport.Inconclusive},
	} {
		old := bugsByPart{defaultPart: {lossAfter("kill")}}
		s, symptoms := withBaseline(t, old, old), 0
		s.change = func(task *Task, o *Outcome) {
			if task.Repeat == nil && task.Part != defaultPart {
				return
			}
			o.Verdict, o.Clean, o.ShownBeside, o.Folder = huntreport.Violated, false, nil, s.newFolder()
			o.Findings = []huntreport.Finding{lossAfter("kill")}
			if symptoms += btoi(!c.repeats); !task.OnBaseline {
				o.Findings = append(o.Findings, huntreport.Finding{ID: fmt.Sprint("symptom-", symptoms), Rank: c.rank})
			}
			for i := range o.Findings {
				o.Findings[i].Folder = o.Folder
			}
		}
		if r := s.hunt(30 * time.Minute); r.Verdict != c.want {
			t.Errorf("%+v: %s: %s", c, r.Verdict, r.Sentence)
		}
	}
}

func TestAnAnomalyIsOldOnlyIfTheBaselineHasItToo(t *testing.T) {
	hang := huntreport.Finding{ID: unansweredKind, Rank: failure.Hang, Sentence: "Fetch gets no response"}
	otherHang := hang
	otherHang.Sentence = "Produce gets no response"
	for name, c := range map[string]struct {
		ofBaseline []huntreport.Finding
		want       string
	}{
		"the same":        {[]huntreport.Finding{hang}, "holds: unanswered old"},
		"another request": {[]huntreport.Finding{otherHang}, "inconclusive: unanswered "},
		"none":            {nil, "inconclusive: unanswered "},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, nil, nil)
			s.change = func(task *Task, o *Outcome) {
				switch {
				case task.kind() != randomPart || task.Seed != 1:
				case task.OnBaseline:
					o.Anomalies = c.ofBaseline
				default:
					o.Folder, o.Clean, o.Verdict = s.newFolder(), false, huntreport.Inconclusive
					o.Anomalies = []huntreport.Finding{hang}
					o.Anomalies[0].Folder = o.Folder
				}
			}
			s.wantComparisons(s.hunt(time.Hour), c.want)
			s.wantComparisons(s.hunt(time.Hour), c.want) // the journal has the baseline's run
		})
	}
}
