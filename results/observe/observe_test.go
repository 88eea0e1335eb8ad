package observe

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
)

func TestALossHasOneFindingForEachKindOfFault(t *testing.T) {
	faults := []history.Fault{{ID: 1, Kind: "kill"}, {ID: 2, Kind: "pause"}, {ID: 3, Kind: "kill"}, {ID: 4, Kind: "partition"}}
	for want, blames := range map[string][]checkers.Facts{
		"kill, pause":              {{Cause: new(1)}, {Cause: new(2)}, {Cause: new(3)}},
		"kill":                     {{PossibleCauses: []int{1, 2}}, {Cause: new(3)}},
		"kill, unknown":            {{Cause: new(3)}, {}},
		"kill, partition or pause": {{PossibleCauses: []int{1, 3}}, {PossibleCauses: []int{2, 4}}},
		"unknown":                  {{}},
	} {
		var got []string
		for _, f := range InMemory(faults, nil, losses(blames...)).Findings {
			got = append(got, string(f.Cause))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("the causes are %q, want %s", got, want)
		}
	}
}

func losses(blames ...checkers.Facts) *checkers.Report {
	verdict := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Violated}
	for _, facts := range blames {
		verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: "lost-tail", Facts: facts})
	}
	return &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}
}

func TestEachCauseOfALossShowsItsOwnPartition(t *testing.T) {
	faults := []history.Fault{{ID: 1, Kind: "kill"}, {ID: 2, Kind: "pause"}}
	r := losses(checkers.Facts{Cause: new(1), Topic: "orders"}, checkers.Facts{Cause: new(2), Topic: "payments"})
	if got := InMemory(faults, nil, r).Findings[1].Facts.Object; !strings.HasPrefix(got, "payments") {
		t.Errorf("the loss after a pause is shown by %q", got)
	}
}

func TestOnlyPossibleHarmIsAStall(t *testing.T) {
	report := &checkers.Report{Verdicts: []checkers.Verdict{{Checker: checkers.AckedRecords, Excused: []checkers.Excused{
		{Kind: "no-progress", Excuse: "cpu-starvation", Ruling: checkers.RulingInconclusive, Example: "nothing was committed"},
		{Kind: "write-late", Excuse: "cpu-starvation", Ruling: checkers.RulingTolerated},
		{Kind: "lost-tail", Excuse: "history-cut", Ruling: checkers.RulingInconclusive},
	}}}}
	stalls := Run("", nil, report).Stalls
	if len(stalls) != 1 || stalls[0].ID != "no-progress" || stalls[0].Sentence != "nothing was committed" {
		t.Errorf("%+v", stalls)
	}
}

func TestAGroupThatIsStuckForAnUnknownCauseIsAStall(t *testing.T) {
	stuck := checkers.Excused{Kind: "group-stuck", Excuse: "unknown-cause", Ruling: checkers.RulingInconclusive}
	report := &checkers.Report{Verdicts: []checkers.Verdict{{Checker: "group-progress", Excused: []checkers.Excused{stuck}}}}
	if stalls := Run("", nil, report).Stalls; len(stalls) != 1 || stalls[0].ID != "group-stuck" {
		t.Errorf("%+v", stalls)
	}
}

func TestAHangThatTheSearchHasNotConfirmedIsAStall(t *testing.T) {
	run := &history.Run{Search: &history.Search{UnconfirmedHangs: []string{"ListOffsets gets no response"}}}
	stalls := Run("", run, &checkers.Report{Verdicts: []checkers.Verdict{{Checker: checkers.Sequences}}}).Stalls
	if len(stalls) != 1 || stalls[0].Rank != failure.Hang || stalls[0].Facts.Title != "ListOffsets gets no response" {
		t.Errorf("%+v", stalls)
	}
}

func TestLossesThatTheVerdictHasOnlyCountedHaveNoKnownCause(t *testing.T) {
	r := losses(checkers.Facts{Cause: new(1)})
	r.Verdicts[0].Totals = checkers.Totals{Violations: 2, Kinds: map[string]int64{"lost-tail": 2}}
	if all := InMemory([]history.Fault{{ID: 1, Kind: "kill"}}, nil, r).Findings; len(all) != 2 || all[1].Cause != failure.UnknownCause {
		t.Errorf("%+v", all)
	}
}

func TestAStopNamesItsBlockedThreads(t *testing.T) {
	const blocked = "n2: 5 of 9 threads are blocked in Log.read"
	stop := checkers.Violation{Kind: "stopped-serving", Sentence: "writes stopped"}
	stop.Facts.Stop = &checkers.StopFacts{Threads: []string{"n1: none of 9 threads waits for a lock", blocked}}
	verdict := checkers.Verdict{Checker: "progress", Outcome: checkers.Violated, Violations: []checkers.Violation{stop}}
	found := InMemory(nil, nil, &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}).Findings[0]
	if found.Facts.Threads != blocked || !strings.HasSuffix(found.Sentence, blocked) {
		t.Errorf("%+v", found)
	}
}

func TestOnlyAFeatureThatDoesNotWorkIsABrokenFeature(t *testing.T) {
	run := &history.Run{Obstacles: []history.Obstacle{
		{Kind: history.ObstacleFeature, What: "groups do not work"}, {Kind: history.ObstacleLockout, What: "logins were refused"},
	}}
	coverage := checkers.Verdict{
		Checker: checkers.Coverage, Outcome: checkers.Inconclusive, Missing: []string{"groups do not work", "logins were refused"},
	}
	gaps := InMemory(nil, run, &checkers.Report{Verdicts: []checkers.Verdict{coverage}}).Gaps
	if len(gaps) != 2 || gaps[0] != (failure.Gap{What: "groups do not work", IsBrokenFeature: true}) || gaps[1].IsBrokenFeature {
		t.Errorf("the gaps are %+v", gaps)
	}
}
