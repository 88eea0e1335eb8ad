package hunt

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"soak/campaign/suite"
	"soak/history/failure"
	"soak/results/huntreport"
	"soak/results/listing"
	"soak/results/scoreboard"
	"soak/results/track"
)

// runGroup judges a real board. The probe's bugs are those of probePart, and the last group has
// those of suitePart. Each name of a bug is one test.
func (s *fakeServer) runGroup(t *Task) Outcome {
	var own, base []failure.Finding
	if groups := suite.Groups(); t.Part == probePart || t.Group == groups[len(groups)-1] {
		own, base = s.bugs[t.Part], s.baselineBugs[t.Part]
	}
	board := &scoreboard.Board{Baseline: "the baseline", CanTryBase: true, Tests: []*scoreboard.Test{{Name: "fake/passes"}}}
	for _, f := range slices.Concat(own, base) {
		if !slices.ContainsFunc(board.Tests, func(test *scoreboard.Test) bool { return test.Name == "fake/"+f.ID }) {
			board.Tests = append(board.Tests, &scoreboard.Test{Name: "fake/" + f.ID})
		}
	}
	for range 4 * scoreboard.SightingsToConfirm {
		board.Judge(scoreboard.Acceptance{})
		for _, test := range board.Tests {
			if test.Next == scoreboard.Tested {
				test.Tries = append(test.Tries, s.tryWith(test.Name, own))
			} else if test.Next == scoreboard.Base {
				test.Base = append(test.Base, s.tryWith(test.Name, base))
			}
		}
	}
	o := outcomeOfBoard(board, t, s.baseline.hasSameFiles)
	o.Build, o.Settings, o.Took = s.build, s.settings, s.lengthOf(t)
	return o
}

func (s *fakeServer) tryWith(test string, bugs []failure.Finding) failure.Try {
	try := failure.Try{Outcome: failure.Passes}
	for _, bug := range bugs {
		for _, f := range bug.PerVersion() {
			if test == "fake/"+f.ID {
				try.Add(failure.Symptom{Finding: f, Place: fmt.Sprint(f.Versions)})
			}
		}
	}
	if test == "fake/"+newCheck.ID && len(try.Symptoms) == 0 {
		try.Outcome = failure.Unsupported
	}
	return try
}

var newCheck = failure.Finding{Name: named("probe:share-fetch"), Rank: failure.Hang, Versions: []int16{1}}

func TestTheSuiteComesFirstAndAloneAndShortHuntsGoOnWithIt(t *testing.T) {
	s := withBaseline(t, bugsByPart{suitePart: {lossAfter("kill")}}, nil)
	var groups []string
	r := s.hunt(tenMinutes)
	for hunts := 1; r.Verdict == listing.Holds && hunts < len(suite.Groups()); hunts++ {
		if task := s.tasks[1]; s.company[task] > 0 || slices.Contains(groups, task.Group) || *partOf(r, suitePart).Left == 0 {
			t.Fatalf("after %v, the second task is %+v, beside %d others", groups, task, s.company[task])
		}
		groups = append(groups, s.tasks[1].Group)
		r = s.hunt(tenMinutes)
	}
	s.wantComparisons(r, "violated: records-lost after kill new")
}

func TestARegressionOfTheSuiteStaysUntilItsTestHasPassedOnAnotherBuild(t *testing.T) {
	s := withBaseline(t, bugsByPart{probePart: {wrongFetch}, suitePart: {lossAfter("kill")}}, nil)
	const both = "violated: probe:fetch new, records-lost after kill new"
	s.wantComparisons(s.hunt(time.Hour), both)
	s.bugs = nil // they come and go
	s.wantComparisons(s.hunt(time.Hour), both)
	s.build = "fixed"
	s.want(s.hunt(time.Minute), "inconclusive: records-lost unsure")
	s.want(s.hunt(tenMinutes), "holds: ")
}

func TestWhatTheSuiteHasSeenOnTheBaselineNeedsNoComparison(t *testing.T) {
	s := withBaseline(t, bugsByPart{searchPart: {wrongError}}, bugsByPart{suitePart: {wrongError}})
	if r := s.hunt(time.Hour); r.Verdict != listing.Holds || s.tasksOf(comparePart) > 0 {
		t.Errorf("%s after %d comparisons", statuses(r), s.tasksOf(comparePart))
	}
}

func TestAChangedResponseIsARegressionUnlessOnlyTheSettingsDiffer(t *testing.T) {
	changed := failure.Finding{Name: named("probe:api-versions"), Rank: failure.Harmless}
	for hasSameFiles, want := range map[bool]string{false: "violated: probe:api-versions new", true: "holds: "} {
		s := withBaseline(t, bugsByPart{probePart: {changed}}, nil)
		s.baseline.hasSameFiles = hasSameFiles
		s.wantComparisons(s.hunt(tenMinutes), want)
	}
}

func TestASmallLossOfTheBaselineExcusesNoLargeOneThatComesLater(t *testing.T) {
	losing := func(records int64) bugsByPart {
		loss := lossAfter("kill")
		loss.Damage.Losses = records
		return bugsByPart{defaultPart: {loss}}
	}
	s := withBaseline(t, losing(1), losing(1))
	s.wantComparisons(s.hunt(time.Hour), "holds: records-lost after kill old")
	s.bugs = losing(100_000)
	s.wantComparisons(s.hunt(2*time.Hour), "violated: records-lost after kill new")
}

func TestOnlyTheBaselineOrAnotherBuildClearsALossThatLacksItsComparison(t *testing.T) {
	loss := lossAfter("kill")
	old := &groupRun{}
	old.Rows = []huntreport.Finding{{Finding: loss}}
	old.Rows[0].Comparison = track.NotCompared
	clean, alsoOnBaseline := &groupRun{isWhole: true}, &groupRun{isWhole: true}
	alsoOnBaseline.OnBaseline = []failure.Finding{loss}
	if clean.clears(old, true) || new(groupRun).clears(old, false) {
		t.Error("a clean try of the same builds, or an interrupted one of others, has erased the loss")
	}
	if !alsoOnBaseline.clears(old, true) || !clean.clears(old, false) {
		t.Error("the loss stays, although the baseline has it, or another build has passed")
	}
}

func TestAGroupMayLackASteadyTestButNoResult(t *testing.T) {
	task := &Task{Part: suitePart, Group: "faults/groups"}
	for standing, holds := range map[scoreboard.Standing]bool{scoreboard.SetAside: true, scoreboard.NotRun: false} {
		board := &scoreboard.Board{Baseline: "the baseline", Tests: []*scoreboard.Test{{Name: "faults/groups/one", Standing: standing}}}
		o := outcomeOfBoard(board, task, false)
		o.Suite.noteUnfinished(task.Group, board.WhyUnfinished())
		if (o.Verdict == listing.Holds) != holds || slices.ContainsFunc(o.Suite.Rows, isUncompared) == holds {
			t.Errorf("with a test that is %s, the group is %s, with the rows %+v", standing, o.Verdict, o.Suite.Rows)
		}
	}
}
