package hunt

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
	"soak/protocol/probe"
	"soak/results"
	"soak/results/ledger"
	"soak/results/listing"
	"soak/results/observe"
	"soak/results/track"
)

// In each of these tests, the build has got worse, or was not tested. None may hold.

func TestAnOldFailureMakesNoProofOfAnInconclusiveRun(t *testing.T) {
	for _, checker := range []string{checkers.AckedRecords, checkers.Coverage, checkers.TxnAtomic} {
		folder := must[*results.Folder](t)(results.Create(t.TempDir(), "full", &history.Run{
			ID: results.NewID(), Phases: []history.Phase{{Name: "drain", End: 1}},
		}))
		stored := outcomeOf(folder, &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
			{Checker: checkers.Responses, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "wrong-response"}}},
			{Checker: checker, Outcome: checkers.Inconclusive, Reason: "it lacks evidence"},
		}})
		old := bugsByPart{defaultPart: stored.Findings, randomPart: stored.Findings}
		s := withBaseline(t, old, old)
		s.change = func(_ *Task, o *Outcome) {
			if len(o.Findings) > 0 {
				o.Gaps = stored.Gaps
			}
		}
		s.wantComparisons(s.hunt(time.Hour), "inconclusive: wrong-response old")
	}
}

func TestEachVersionOfACheckKeepsItsOwnHarm(t *testing.T) {
	wrong := func(harm clientharm.Harm, versions ...int16) probe.Result {
		return probe.Result{Name: "fetch", Outcome: probe.Wrong, Harm: harm, Versions: versions}
	}
	findings := func(all ...probe.Result) bugsByPart {
		return bugsByPart{probePart: (&probe.Report{Results: all}).Observe().Findings}
	}
	s := withBaseline(t, findings(wrong(clientharm.Data, 4, 5)), findings(wrong(clientharm.Failure, 4), wrong(clientharm.Data, 5)))
	r := s.hunt(tenMinutes)
	s.wantComparisons(r, "violated: probe:fetch new")
	if versions := r.Failures[0].Versions; !slices.Equal(versions, []int16{4}) {
		t.Errorf("the regression is in the versions %v", versions)
	}
}

func TestAHangThatNoValidRunHasRepeatedIsNotSetAside(t *testing.T) {
	hang := failure.Finding{Name: named("transaction-hangs"), Checker: checkers.TxnHanging, Rank: failure.Hang}
	old := bugsByPart{defaultPart: {lossAfter("kill")}}
	s, hasShown := withBaseline(t, old, old), false
	s.change = func(task *Task, o *Outcome) {
		switch {
		case task.Repeat != nil: // the old failure ends it early
			o.Clean, o.Blocked = false, true
		case task.Part == defaultPart && !hasShown:
			hang.Folder, hasShown = o.Folder, true
			o.Findings = append(o.Findings, hang)
		}
	}
	s.wantComparisons(s.hunt(time.Hour), "inconclusive: records-lost after kill old, transaction-hangs undecided")
}

func TestTheSameErrorForAnotherRequestIsNew(t *testing.T) {
	errorsOf := func(requests ...string) bugsByPart {
		verdict := checkers.Verdict{Checker: checkers.Responses, Outcome: checkers.Violated}
		for _, request := range requests {
			facts := checkers.Facts{Symptom: request + " UNKNOWN_SERVER_ERROR"}
			verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: "fatal-error", Facts: facts})
		}
		return bugsByPart{defaultPart: observe.Run("", nil, &checkers.Report{Verdicts: []checkers.Verdict{verdict}}).Findings}
	}
	s := withBaseline(t, errorsOf("DescribeGroups", "Produce"), errorsOf("DescribeGroups"))
	s.wantComparisons(s.hunt(time.Hour),
		"violated: fatal-error:UNKNOWN_SERVER_ERROR for DescribeGroups old, fatal-error:UNKNOWN_SERVER_ERROR for Produce new")
}

func TestAHuntHoldsOnlyIfHalfOfEachPartsRunsHaveAVerdict(t *testing.T) {
	for judgedEvery, want := range map[uint64]listing.Verdict{1000: listing.Inconclusive, 3: listing.Inconclusive, 1: listing.Holds} {
		s := withBaseline(t, nil, nil)
		s.change = func(task *Task, o *Outcome) {
			lacksVerdict := task.Seed == 1 || task.Seed%judgedEvery != 0
			if task.Part == randomPart && !task.surveys() && lacksVerdict {
				o.Verdict = listing.Inconclusive
			}
		}
		if r := s.hunt(time.Hour); r.Verdict != want {
			t.Errorf("%s: %s; random scenarios: %s", r.Verdict, r.Sentence, partOf(r, randomPart).RunWords())
		}
	}
}

func TestARunThatTheJournalLacksCountsForItsOwnBuild(t *testing.T) {
	s := newFakeServer(t)
	s.build = "base"
	s.hunt(tenMinutes)
	for _, mark := range []testedServer{{Build: "bad"}, {}} {
		id := results.NewID()
		folder := must[*results.Folder](t)(results.Create(s.dir, "fake", &history.Run{ID: id}))
		loss := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail"}}}
		text := must[[]byte](t)(json.Marshal(checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{loss}}))
		if err := os.WriteFile(filepath.Join(folder.Path(), results.VerdictFile), text, 0o600); err != nil {
			t.Fatal(err)
		}
		markAsOwn(s.dir, id, mark)
	}
	s.build, s.baseline = "bad", &baselineInfo{identity: "base", name: "base"}
	s.bugs[defaultPart] = []failure.Finding{lossAfter("unknown")}
	s.wantComparisons(s.hunt(time.Hour), "violated: records-lost for an unknown reason new")
	s.build, s.baseline, s.bugs = "base", nil, nil
	if r := s.hunt(time.Hour); r.Verdict != listing.Holds {
		t.Errorf("the good build: %s", statuses(r))
	}
}

func TestTheHistoryCallsOnlyTheRepeatedCauseOfALossGone(t *testing.T) {
	s := newFakeServer(t)
	s.bugs = bugsByPart{defaultPart: {lossAfter("kill")}, randomPart: {lossAfter("partition")}}
	book := &ledger.Book{Runs: []*ledger.Run{s.hunt(time.Hour).HistoryLine("hunt")}}
	s.build, s.bugs = "second", nil
	s.change = func(task *Task, o *Outcome) { o.Clean = task.Repeat != nil && task.Repeat.Cause == "kill" }
	book.Runs = append(book.Runs, s.hunt(time.Hour).HistoryLine("hunt"))
	var open []string
	for _, f := range book.Failures() {
		if f.Status != track.Gone {
			open = append(open, f.Words())
		}
	}
	if !slices.Equal(open, []string{"records-lost after partition"}) {
		t.Errorf("the open failures are %q", open)
	}
}

func TestAnOldFailureHidesNothingThatItsRunLacked(t *testing.T) {
	stall := failure.Finding{Name: named("no-progress"), Rank: failure.Hang}
	for want, change := range map[listing.Verdict]func(*Task, *Outcome){
		listing.HarnessFailed: func(task *Task, o *Outcome) {
			if task.Part == defaultPart && task.Seed == 1 {
				o.Gaps = []failure.Gap{{What: "a fault was not healed", OfHarness: true}}
			}
		},
		listing.Inconclusive: func(task *Task, o *Outcome) {
			if task.Part == defaultPart && task.Seed == 1 {
				o.Gaps = []failure.Gap{{What: "progress lacks evidence"}}
			}
			if task.Part == defaultPart && task.Seed == 1 && !task.Alone {
				o.Stalls = []failure.Finding{stall}
			}
		},
	} {
		old := bugsByPart{defaultPart: {lossAfter("kill")}}
		s := withBaseline(t, old, old)
		s.change = change
		if r := s.hunt(3 * time.Hour); r.Verdict != want {
			t.Errorf("%s, want %s: %s", r.Verdict, want, r.Sentence)
		}
	}
}

func TestARunThatTheHuntsEndCutsAfterAnOldFailureIsNoGap(t *testing.T) {
	part := &progress{partInfo: parts[0]}
	part.beginHunt()
	cut := Outcome{Verdict: listing.Violated, Blocked: true, CutShort: true}
	part.count(&Task{}, &cut, firstSeenCounts{})
	if part.today.AllRuns() != 0 || part.today.Cut != 1 {
		t.Error(part.today.RunWords())
	}
}
