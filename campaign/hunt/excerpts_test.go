package hunt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/scoreboard"
	"soak/results/track"
)

var hangUnderFaults = failure.Finding{Name: named("no-recovery"), Checker: ofFaults.Checker, Rank: failure.Hang}

// countWholeRepeats counts the comparisons that took as long as a default run.
func (s *fakeServer) countWholeRepeats() (count int) {
	for _, task := range s.tasks {
		count += btoi(task.Repeat != nil && s.lengthOf(task) > excerptTakes)
	}
	return count
}

func TestAFailureUnderFaultsIsComparedInAnExcerpt(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {hangUnderFaults}}, nil)
	s.wantComparisons(s.hunt(time.Hour), "violated: no-recovery new")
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
			s := withBaseline(t, bugsByPart{defaultPart: {hangUnderFaults}}, nil)
			s.change = func(task *Task, o *Outcome) {
				if isMissed(s, task) {
					miss(o)
				}
			}
			s.wantComparisons(s.hunt(time.Hour), "violated: no-recovery new")
			if n := s.countWholeRepeats(); n <= scoreboard.SightingsToConfirm {
				t.Errorf("the whole run was repeated only %d times", n)
			}
		})
	}
}

func TestAnExcerptNeedsOnlySomeOfEachWorkload(t *testing.T) {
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
		s := withBaseline(t, bugsByPart{defaultPart: {hangUnderFaults}}, nil)
		s.change = func(task *Task, o *Outcome) { // each run needs its own map, as the hunt deletes from it
			if strings.HasPrefix(task.schedule(), excerptPrefix) {
				besideOldBugs(map[string]int64{c.measure: c.count})(task, o)
			}
			o.minimums = map[string]int64{c.measure: 100}
		}
		if row := s.hunt(time.Hour).Failures[0]; (row.Comparison == track.Regression) != c.isNew {
			t.Errorf("with %s on the baseline, it is %s: %s", name, row.Comparison, row.Evidence)
		}
	}
}

func TestTheRestartOfAStoppedClusterIsNoFaultOfItsSchedule(t *testing.T) {
	faults := []history.Fault{{ID: 1, Kind: "pause", Effective: 1}, {ID: 2, Kind: "kill", Effective: 2}}
	stopped := &history.Run{Stopped: &history.StoppedServing{Restart: 2}}
	if got := confirmedKinds(stopped, faults); !slices.Equal(got, []string{"pause"}) {
		t.Errorf("its faults are %v", got)
	}
}
