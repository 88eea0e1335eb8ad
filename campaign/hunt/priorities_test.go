package hunt

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/track"
)

// These tests are about where a hunt beside a baseline spends its time.

func oddFailures(count int) (all []failure.Finding) {
	for i := range count {
		odd := failure.Finding{Name: named(fmt.Sprint("odd-", i)), Checker: checkers.Sequences, Rank: failure.FailingRequest}
		odd.Facts.Odd = "version 0"
		all = append(all, odd)
	}
	return all
}

func rowOf(t *testing.T, r *huntreport.Result, id string) *huntreport.Failure {
	t.Helper()
	at := slices.IndexFunc(r.Failures, func(f huntreport.Failure) bool { return f.ID == id })
	if at < 0 {
		t.Fatalf("there is no row %s: %s", id, statuses(r))
	}
	return &r.Failures[at]
}

func TestOddRegressionsLeaveTimeForEveryPart(t *testing.T) {
	stalledUpgrade := failure.Finding{Name: named("txn-hanging"), Checker: checkers.TxnHanging, Rank: failure.Hang}
	s := withBaseline(t, bugsByPart{familiesPart: oddFailures(6), upgradePart: {stalledUpgrade}}, nil)
	r := s.hunt(80 * time.Minute)
	for _, part := range r.Parts {
		if part.Name != string(nightPart) && part.AllRuns() == 0 {
			t.Errorf("the part %s had no run: %s", part.Name, part.Note)
		}
	}
	if row := rowOf(t, r, stalledUpgrade.ID); row.Comparison != track.Regression {
		t.Errorf("the stalled upgrade is %s: %s", row.Comparison, row.Evidence)
	}
}

func TestComparisonsGetAThirdUntilEveryPartHasRun(t *testing.T) {
	var regressions []failure.Finding
	for i := range 20 {
		regressions = append(regressions, failure.Finding{Name: named(fmt.Sprint("wrong-", i)), Checker: checkers.Sequences, Rank: failure.WrongData})
	}
	s := withBaseline(t, bugsByPart{searchPart: regressions}, nil)
	s.hunt(90 * time.Minute)
	var comparing, all time.Duration
	for _, task := range s.tasks {
		if task.Part == pointsPart && !task.surveys() {
			break
		}
		all += s.lengthOf(task)
		if task.Part == comparePart {
			comparing += s.lengthOf(task)
		}
	}
	if comparing == 0 || comparing > all*2/5 {
		t.Errorf("comparisons took %v of the first %v", comparing, all)
	}
}

func TestSuspectsAreComparedByHarm(t *testing.T) {
	s := withBaseline(t, bugsByPart{searchPart: {wrongError, wrongOffset}}, nil)
	s.hunt(time.Hour)
	lastTryOf := func(f failure.Finding) (last int) {
		for i, task := range s.tasks {
			if task.Repeat != nil && task.Repeat.Name == f.Name {
				last = i
			}
		}
		return last
	}
	if lastTryOf(wrongOffset) > lastTryOf(wrongError) {
		t.Error("a wrong error code was settled before wrong data")
	}
}

func TestOneRunSettlesWhatTheBaselineDoesNotOffer(t *testing.T) {
	s := withBaseline(t, bugsByPart{searchPart: {wrongError}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline {
			o.Judged.Lacking = "Produce v13"
		}
	}
	s.wantComparisons(s.hunt(time.Hour), "violated: wrong-error:Produce new-feature")
	if n := s.tasksOf(comparePart); n != 1 {
		t.Errorf("it had %d comparisons", n)
	}
}

// besideOldBugs makes each run as a young server has it: no repeat is free of gaps, but the checker
// of losses has a verdict. missed are the minimums in which the baseline's runs fall short.
func besideOldBugs(missed map[string]int64) func(*Task, *Outcome) {
	return func(task *Task, o *Outcome) {
		o.Judged.Decided = []string{ofFaults.Checker}
		if task.OnBaseline {
			o.Judged.MissedMinimums = missed
		}
		if task.Repeat != nil && o.Clean {
			o.Clean, o.Verdict, o.Why = false, listing.Inconclusive, "rebalances 2 of 5"
		}
	}
}

func TestARunWithAGapIsCleanIfItCameAsFarAsTheFailedOne(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.change = besideOldBugs(nil)
	r := s.hunt(time.Hour)
	s.wantComparisons(r, "violated: records-lost after kill new")
	if row := r.Failures[0]; row.Here.Shown != row.Here.Of || !strings.Contains(row.Tag(), " here, 0 of ") {
		t.Errorf("its tag is %q", row.Tag())
	}

	s = withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.change = besideOldBugs(map[string]int64{"faults": 3})
	s.wantComparisons(s.hunt(time.Hour), "inconclusive: records-lost after kill undecided")
}

func TestAPartRestsIfItCannotAvoidAKnownBug(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[upgradePart] = []failure.Finding{{Name: failure.Name{ID: "txn-hanging", KnownBug: "KAFKA-20322"}, Rank: failure.Hang}}
	part := partOf(s.hunt(8*time.Hour), upgradePart)
	if part.AllRuns() != mostFruitless || !strings.Contains(part.Note, "KAFKA-20322, which Soak cannot avoid") {
		t.Errorf("%s: %s", part.RunWords(), part.Note)
	}
}

func TestOneCleanRunSettlesAKnownBugOfALaterRelease(t *testing.T) {
	for name, c := range map[string]struct {
		bug, baseline string
		isSettled     bool
	}{
		"it came later":      {"KAFKA-20322", "4.1.2", true},
		"it has no ticket":   {"evicted-locks", "4.1.2", false},
		"a vendor's release": {"KAFKA-20322", "8.1.2-ccs", false},
	} {
		t.Run(name, func(t *testing.T) {
			stalled := failure.Finding{Name: failure.Name{ID: "txn-hanging", KnownBug: c.bug}, Checker: checkers.TxnHanging, Rank: failure.Hang}
			s := withBaseline(t, bugsByPart{upgradePart: {stalled}}, nil)
			s.baseline.release = history.Server{Software: "Kafka", Version: c.baseline}
			s.wantComparisons(s.hunt(time.Hour), "violated: txn-hanging new")
			if n := s.tasksOf(comparePart); (n == 1) != c.isSettled {
				t.Errorf("it had %d comparisons", n)
			}
		})
	}
}
