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
	r := s.hunt(40 * time.Minute)
	for _, part := range r.Parts {
		if part.Name != string(nightPart) && part.AllRuns() == 0 {
			t.Errorf("the part %s had no run: %s", part.Name, part.Note)
		}
	}
	if row := rowOf(t, r, stalledUpgrade.ID); row.Comparison != track.Regression {
		t.Errorf("the stalled upgrade is %s: %s", row.Comparison, row.Evidence)
	}
}

func TestFailuresThatDoNotRepeatWaitForEveryPartAndForAStall(t *testing.T) {
	stopped := failure.Finding{Name: named("stopped-serving"), Checker: checkers.TxnHanging, Rank: failure.Stop}
	odd := oddFailures(8)
	for i := range odd {
		odd[i].Rank = failure.Crash
	}
	s := withBaseline(t, bugsByPart{familiesPart: odd, upgradePart: {stopped}}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Part == upgradePart && !task.Alone {
			o.Findings, o.Stalls, o.Verdict = nil, o.Findings, listing.Inconclusive
		}
		if task.Repeat != nil && task.Repeat.ID != stopped.ID {
			miss(o)
		}
	}
	s.hunt(time.Hour)
	firstRetry := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.isLongShot })
	alone := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Alone })
	points := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Part == pointsPart })
	if alone < 0 || points < 0 || firstRetry < max(alone, points) {
		t.Errorf("task %d retries a failure, %d repeats the stall, and %d begins crash points", firstRetry, alone, points)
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
	const withItsProbe = 2
	if n := s.tasksOf(comparePart); n != withItsProbe {
		t.Errorf("it had %d comparisons", n)
	}
}

func TestARowThatIsNewUnderOneNameIsSettled(t *testing.T) {
	facts := failure.Facts{Request: "ListOffsets", Field: "Offset"}
	ofProbe := failure.Finding{Name: named("probe:fetch"), Rank: failure.WrongData, Versions: []int16{4}, Facts: facts}
	ofFamilies := wrongOffset
	ofFamilies.Facts = facts
	s := withBaseline(t, bugsByPart{probePart: {ofProbe}, familiesPart: {ofFamilies}}, nil)
	if r := s.hunt(time.Hour); len(r.Failures) != 1 || r.Failures[0].Heading != huntreport.SectionWorse {
		t.Errorf("the rows are %s", statuses(r))
	}
	if slices.ContainsFunc(s.tasks, func(task *Task) bool { return task.Repeat != nil }) {
		t.Error("its other name was compared too")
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

func TestTheBaselinesRunsCountForALaterSuspectOfTheirSeed(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	repeats := 0
	s.change = func(task *Task, o *Outcome) {
		besideOldBugs(nil)(task, o)
		if repeats += btoi(task.Repeat != nil && !task.OnBaseline); repeats == 2 && task.Repeat != nil && !task.OnBaseline {
			o.Findings = append(o.Findings, lossAfter("pause"))
			o.Findings[1].Folder = o.Folder
		}
	}
	findings := s.hunt(time.Hour).Findings()
	baselineRunsOf := func(cause failure.Cause) int {
		return findings[slices.IndexFunc(findings, func(f huntreport.Finding) bool { return f.Cause == cause })].OnBaseline.Of
	}
	if first, later := baselineRunsOf("kill"), baselineRunsOf("pause"); later != first {
		t.Errorf("%d runs of the baseline count for the first suspect, and %d for the later one", first, later)
	}
}

func TestRunsOfOtherSeedsSayNothingAboutAFailure(t *testing.T) {
	hang := failure.Finding{Name: named("no-recovery"), Checker: ofFaults.Checker, Rank: failure.Hang}
	s := withBaseline(t, nil, nil)
	s.change = besideOldBugs(nil)
	for range 2 * track.RareAfter {
		s.hunt(5 * time.Minute) // each makes its default run on both builds
	}
	s.bugs = bugsByPart{defaultPart: {hang}}
	s.baselineBugs = s.bugs
	s.wantComparisons(s.hunt(time.Hour), "holds: no-recovery old")
}

func TestACheckThatAnOlderProbeLackedIsNoNewFeature(t *testing.T) {
	added := failure.Finding{Name: named("probe:added"), Rank: failure.FailingRequest, Versions: []int16{0}}
	s := withBaseline(t, nil, nil)
	s.hunt(5 * time.Minute)
	s.bugs = bugsByPart{probePart: {added}}
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline && task.Like == probePart {
			o.Judged.Checks["added"] = added.Versions
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "violated: probe:added new")
}

func TestOneSlowProbeOfTheBaselineShowsNoFix(t *testing.T) {
	s := withBaseline(t, nil, bugsByPart{probePart: {wrongFetch}})
	s.change = func(task *Task, _ *Outcome) {
		if task.OnBaseline {
			s.baselineBugs = nil
		}
	}
	s.wantComparisons(s.hunt(10*time.Minute), "holds: ")
}

func TestAPartRestsIfItCannotAvoidAKnownBug(t *testing.T) {
	s := newFakeServer(t)
	s.bugs[upgradePart] = []failure.Finding{{Name: failure.Name{ID: "txn-hanging", KnownBug: "KAFKA-20322"}, Rank: failure.Hang}}
	part := partOf(s.hunt(8*time.Hour), upgradePart)
	if part.AllRuns() != mostFruitless || !strings.Contains(part.Note, "KAFKA-20322, which Soak cannot avoid") {
		t.Errorf("%s: %s", part.RunWords(), part.Note)
	}
}

func TestAGraveFailureOfTheDefaultRunIsComparedFirst(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: {lossAfter("kill")}}, nil)
	s.hunt(2 * time.Hour)
	// The upgrade fills the second lane, while only one try is due.
	clients := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Part == clientsPart })
	tries := slices.DeleteFunc(slices.Clone(s.tasks[:clients]), func(task *Task) bool { return task.Repeat == nil })
	const leastForARegression = 5
	if len(tries) < leastForARegression {
		t.Errorf("the real clients began after %d tries", len(tries))
	}
}

func TestNoStallIsRepeatedWhileAComparisonWaits(t *testing.T) {
	var regressions []failure.Finding
	for i := range 20 {
		regressions = append(regressions, failure.Finding{Name: named(fmt.Sprint("wrong-", i)), Checker: checkers.Sequences, Rank: failure.WrongData})
	}
	s := withBaseline(t, bugsByPart{searchPart: regressions}, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Part == defaultPart && !task.Alone {
			o.Stalls, o.Verdict = []failure.Finding{{Name: named("no-progress"), Rank: failure.Hang}}, listing.Inconclusive
		}
	}
	s.hunt(3 * time.Hour)
	alone := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Alone })
	if random := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Part == randomPart }); alone < random {
		t.Errorf("task %d repeats the stall, and task %d is the first random scenario", alone, random)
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
			const withItsProbe = 2
			if n := s.tasksOf(comparePart); (n == withItsProbe) != c.isSettled {
				t.Errorf("it had %d comparisons", n)
			}
		})
	}
}

func TestAStopIsComparedBeforeLesserFailuresOfASlowProbe(t *testing.T) {
	stop := failure.Finding{Name: named("stopped-serving"), Checker: "progress", Rank: failure.Stop}
	needsAllChecks := failure.Finding{Name: named("probe:passing-error"), Rank: failure.FailingRequest}
	s := withBaseline(t, bugsByPart{probePart: {needsAllChecks}, defaultPart: {stop}}, bugsByPart{defaultPart: {stop}})
	s.change = func(task *Task, o *Outcome) {
		if task.kind() == probePart {
			o.Took, o.Judged.Watched = 5*time.Minute, []string{needsAllChecks.Check()}
		}
	}
	s.hunt(time.Hour)
	defaultRun := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Part == defaultPart })
	ofStop := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Repeat != nil })
	endOfDefault := s.tasks[defaultRun].began.Add(s.lengthOf(s.tasks[defaultRun]))
	for _, task := range s.tasks[:ofStop] {
		if task.Like == probePart && !task.began.Before(endOfDefault) {
			t.Error("a whole probe was repeated before the stop")
		}
	}
}

func TestAStallWaitsUntilEveryPartHasRun(t *testing.T) {
	s := withBaseline(t, nil, nil)
	s.change = func(task *Task, o *Outcome) {
		if task.Part == searchPart && task.Seed == 2 && !task.Alone {
			o.Stalls, o.Verdict = []failure.Finding{{Name: named("unanswered:Fetch"), Rank: failure.Hang}}, listing.Inconclusive
		}
	}
	r := s.hunt(time.Hour)
	alone := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Alone })
	if oldAge := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Part == oldAgePart }); alone < oldAge {
		t.Errorf("task %d repeats the stall, and task %d is the first of old age", alone, oldAge)
	}
	if r.Verdict != listing.Holds {
		t.Errorf("%s: %s", r.Verdict, r.Sentence)
	}
}

func TestAHuntThatFailsAnywayKeepsNoTimeFromAFirstRun(t *testing.T) {
	partsThatRan := func(bugs bugsByPart) (count int) {
		for _, part := range withBaseline(t, bugs, nil).hunt(20 * time.Minute).Parts {
			count += btoi(part.AllRuns() > 0)
		}
		return count
	}
	if failing, holding := partsThatRan(bugsByPart{probePart: {wrongFetch}}), partsThatRan(nil); failing <= holding {
		t.Errorf("%d parts ran beside a regression, and %d without one", failing, holding)
	}
}
