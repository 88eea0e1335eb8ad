package hunt

import (
	"slices"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/track"
)

// countWholeRepeats counts the comparisons that took as long as a default run.
func (s *fakeServer) countWholeRepeats() (count int) {
	for _, task := range s.tasks {
		count += btoi(task.Repeat != nil && s.lengthOf(task) > excerptTakes)
	}
	return count
}

func TestAFailureUnderFaultsIsComparedInAnExcerpt(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.wantComparisons(s.hunt(20*time.Minute), "violated: records-lost after kill new")
	if n := s.countWholeRepeats(); n != 1 {
		t.Errorf("the whole run was repeated %d times, want once, on the baseline", n)
	}
}

func TestCleanExcerptsExcuseNothing(t *testing.T) {
	for name, isMissed := range map[string]func(s *fakeServer, task *Task) bool{
		"the excerpt lacks the failure": func(_ *fakeServer, task *Task) bool { return task.Excerpt },
		"it shows there only once": func(s *fakeServer, task *Task) bool {
			return task.Repeat != nil && !task.Excerpt && s.lengthOf(task) <= excerptTakes
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
			s.change = func(task *Task, o *Outcome) {
				if isMissed(s, task) {
					miss(o)
				}
			}
			s.wantComparisons(s.hunt(time.Hour), "violated: records-lost after kill new")
			if n := s.countWholeRepeats(); n <= track.RareAfter {
				t.Errorf("the whole run was repeated only %d times", n)
			}
		})
	}
}

func TestALossBeforeAnyFaultNeedsNoWholeRepeat(t *testing.T) {
	early := lossAfter("unknown")
	early.Signatures = []failure.Signature{{Checker: early.Checker, Kind: "lost-tail", Place: "steady"}}
	s := withBaseline(t, bugsByPart{defaultPart: {early}}, nil)
	s.wantComparisons(s.hunt(20*time.Minute), "violated: records-lost for an unknown reason new")
	if n := s.countWholeRepeats(); n != 0 {
		t.Errorf("the whole run was repeated %d times", n)
	}
}

func TestAnExcerptNeedsOnlySomeOfEachWorkload(t *testing.T) {
	early := lossAfter("unknown")
	early.Signatures = []failure.Signature{{Checker: early.Checker, Kind: "lost-tail", Place: "steady"}}
	for name, c := range map[string]struct {
		measure string
		count   int64
		isNew   bool
	}{
		"few transactions": {"transaction operations", 15, true},
		"no transactions":  {"transaction operations", 0, false},
		"one transaction":  {"transaction operations", 1, false},
		"few records":      {checkers.RowAcked, 15, false},
	} {
		s := withBaseline(t, bugsByPart{defaultPart: {early}}, nil)
		s.change = func(task *Task, o *Outcome) { // each run needs its own map, as the hunt deletes from it
			besideOldBugs(map[string]int64{c.measure: c.count})(task, o)
			o.minimums = map[string]int64{c.measure: 100}
		}
		if row := s.hunt(20 * time.Minute).Failures[0]; (row.Comparison == track.Regression) != c.isNew {
			t.Errorf("with %s on the baseline, it is %s: %s", name, row.Comparison, row.Evidence)
		}
	}
}

func TestAQuickBaselineGetsMoreTriesThanABuildThatStops(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Repeat != nil && task.OnBaseline {
			o.Took = excerptTakes / 4
		}
	}
	row := s.hunt(time.Hour).Failures[0]
	if row.Comparison != track.Regression || row.OnBaseline.Of < 2*(row.Here.Of-2) {
		t.Errorf("it is %s: %s", row.Comparison, row.Evidence)
	}
}

func TestTheRestartOfAStoppedClusterIsNoFaultOfItsSchedule(t *testing.T) {
	faults := []history.Fault{{ID: 1, Kind: "pause", Effective: 1}, {ID: 2, Kind: "kill", Effective: 2}}
	stopped := &history.Run{Stopped: &history.StoppedServing{Restart: 2}}
	if got := confirmedKinds(stopped, faults); !slices.Equal(got, []string{"pause"}) {
		t.Errorf("its faults are %v", got)
	}
}

func TestACheckIsComparedAloneOnlyIfItFailsAlone(t *testing.T) {
	for failsAlone, mostWholeProbes := range map[bool]int{true: 1, false: 2 * mostTries} {
		s := withBaseline(t, bugsByPart{probePart: {wrongFetch}}, nil)
		wholeProbes, aloneOnBaseline := 0, 0
		s.change = func(task *Task, o *Outcome) {
			wholeProbes += btoi(task.Like == probePart && task.Checks == nil)
			aloneOnBaseline += btoi(task.Checks != nil && task.OnBaseline)
			if task.Checks != nil && !failsAlone {
				miss(o)
			}
		}
		r := s.hunt(10 * time.Minute)
		s.wantComparisons(r, "violated: probe:fetch new")
		here := r.Failures[0].Here
		if wholeProbes > mostWholeProbes || (aloneOnBaseline > 0) != failsAlone || here.Shown != here.Of {
			t.Errorf("fails alone: %t; %d whole probes, %d others on the baseline, and here %+v", failsAlone, wholeProbes, aloneOnBaseline, here)
		}
	}
}

func TestACheckThatCouldNotBeMadeAloneIsTriedAloneAgain(t *testing.T) {
	s := withBaseline(t, bugsByPart{probePart: {wrongFetch}}, nil)
	wholeProbes, wasHindered := 0, false
	s.change = func(task *Task, o *Outcome) {
		wholeProbes += btoi(task.Like == probePart && task.Checks == nil)
		if task.Checks != nil && !wasHindered {
			wasHindered, o.Findings, o.Verdict = true, nil, listing.Inconclusive
			o.Judged = failure.Scope{Skipped: task.Checks}
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:fetch new")
	if wholeProbes != 1 {
		t.Errorf("it had %d whole probes, want only the baseline's first", wholeProbes)
	}
}
