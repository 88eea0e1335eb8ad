package hunt

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"soak/campaign/suite"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/scoreboard"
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
	o := outcomeOfBoard(board, s.baseline.hasSameFiles)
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
