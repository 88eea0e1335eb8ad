package reproduce

import (
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
)

var anyNamesake = &Comparison{Counts: func(*checkers.Failure, *checkers.Report, []history.Fault) bool { return true }}

func violated(checker, kind string) checkers.Verdict {
	return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind}}}
}

func TestAComparisonIsDecidedOnABuildWithOtherBugs(t *testing.T) {
	kill := []history.Fault{{ID: 1, Kind: "kill", Effective: 1}}
	c := &Case{run: &history.Run{}, report: lossReport(), failure: &lossReport().Failures()[0], faults: kill}
	otherCause := &Comparison{Counts: func(*checkers.Failure, *checkers.Report, []history.Fault) bool { return false }}
	loses := func(j *judged) { j.report.Verdicts[0] = violated("acked-records", "lost-tail") }
	for name, x := range map[string]struct {
		compare    *Comparison
		change     func(*judged)
		want       Outcome
		notOffered string
	}{
		"a failure that the stored run lacked": {anyNamesake, func(*judged) {}, Clean, ""},
		"the same loss":                        {anyNamesake, loses, Shown, ""},
		"a loss by another fault":              {otherCause, loses, Clean, ""},
		"it ends the run":                      {anyNamesake, func(j *judged) { j.run.Phases = nil }, Other, ""},
		"it keeps records unread":              {anyNamesake, func(j *judged) { j.report.Verdicts[0].Outcome = checkers.Inconclusive }, Other, ""},
		"the fault never came":                 {anyNamesake, func(j *judged) { j.faults = nil }, Other, ""},
		"it lacks another feature":             {anyNamesake, func(j *judged) { j.run.NotOffered = []string{"groups"} }, Clean, ""},
		"it lacks the failure's feature": {anyNamesake, func(j *judged) {
			j.run.NotOffered = []string{"transactions"}
			j.report.Verdicts[0].Outcome = checkers.NotApplicable
		}, Clean, "transactions"},
	} {
		j := judged{
			plan: &scenario.Scenario{Faults: []scenario.Fault{{Kind: "kill"}}}, faults: kill,
			run: &history.Run{Phases: []history.Phase{{Name: "drain", End: 1}}},
			report: &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
				{Checker: "acked-records", Outcome: checkers.Holds}, {Checker: checkers.Coverage, Outcome: checkers.Holds},
				violated(checkers.NoCrash, "panic"),
			}},
		}
		x.change(&j)
		if got, why := c.judge(j, x.compare); got != x.want || c.notOffered(j) != x.notOffered {
			t.Errorf("%s: %s (%s) without %q, want %s without %q", name, got, why, c.notOffered(j), x.want, x.notOffered)
		}
	}
}

func TestStepsSayWhichRequestABuildLacks(t *testing.T) {
	tallies := []history.SearchTally{{Request: "Fetch", Version: 11}, {Request: "Fetch", Version: 12}}
	for want, finding := range map[string]history.SearchFinding{
		"":           {Request: "Fetch", Versions: []int16{12, 13}},
		"Fetch v13":  {Request: "Fetch", Versions: []int16{13}},
		"ShareFetch": {Request: "ShareFetch", Versions: []int16{1}},
	} {
		if got := missingRequest(&finding, tallies); got != want {
			t.Errorf("%s %v: it lacks %q, want %q", finding.Request, finding.Versions, got, want)
		}
	}
}

func TestAComparisonLeavesTheStoredRateAlone(t *testing.T) {
	s := &search{Result: Result{Tries: []Try{{Outcome: Shown}}}}
	if s.measured().Runs != 1 {
		t.Error("a try that shows the failure must count for its rate")
	}
	s.o.Compare = anyNamesake
	if measured := s.measured(); measured.Runs != 0 {
		t.Errorf("a try on another build adds %+v", measured)
	}
}

func TestATryIsJudgedForTheOtherFailuresOfTheStoredRun(t *testing.T) {
	holds := func(checker string) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Holds}
	}
	loss := violated("acked-records", "lost-tail")
	stored := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{loss}}
	unread := checkers.Verdict{Checker: "acked-records", Outcome: checkers.Inconclusive}
	for want, tried := range map[Outcome]*checkers.Report{
		Shown:     {Outcome: checkers.Violated, Verdicts: []checkers.Verdict{loss, holds(checkers.Coverage)}},
		Clean:     {Outcome: checkers.Holds, Verdicts: []checkers.Verdict{holds("acked-records"), holds(checkers.Coverage)}},
		Undecided: {Outcome: checkers.Inconclusive, Verdicts: []checkers.Verdict{unread, holds(checkers.Coverage)}},
	} {
		var got []Outcome
		sibling := SiblingFailure{ID: stored.Failures()[0].ID, Counts: anyNamesake.Counts, Judged: func(o Outcome) { got = append(got, o) }}
		c := &Case{run: &history.Run{}, report: stored}
		c.judgeSiblings(judged{run: &history.Run{Phases: []history.Phase{{Name: "drain", End: 1}}}, report: tried}, []SiblingFailure{sibling})
		if len(got) != 1 || got[0] != want {
			t.Errorf("the outcomes are %v, want %s", got, want)
		}
	}
}

func TestAWrongResponseThatDoesNotRepeatStillShowsInAComparison(t *testing.T) {
	stored := history.SearchFinding{Harm: "unguarded", Signature: "Produce:NONE", Impact: "failure"}
	verdict := violated(checkers.Sequences, stored.Harm)
	verdict.Violations[0].Facts.Sequence = &stored
	report := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}
	c := &Case{run: &history.Run{}, report: report, failure: &report.Failures()[0]}
	for name, x := range map[string]struct {
		change  func(*history.SearchFinding)
		compare *Comparison
		isShown bool
	}{
		"the same response":      {func(*history.SearchFinding) {}, anyNamesake, true},
		"outside a comparison":   {func(*history.SearchFinding) {}, nil, false},
		"another response":       {func(f *history.SearchFinding) { f.Signature = "Fetch:NONE" }, anyNamesake, false},
		"less harm":              {func(f *history.SearchFinding) { f.Impact = "unknown" }, anyNamesake, false},
		"a starved node gave it": {func(f *history.SearchFinding) { f.Starved = true }, anyNamesake, false},
	} {
		seen := stored
		seen.Unconfirmed = true
		x.change(&seen)
		run := &history.Run{Search: &history.Search{Findings: []history.SearchFinding{seen}}}
		got, _ := c.judge(judged{run: run, report: &checkers.Report{Outcome: checkers.Inconclusive, Sentence: "seen once"}}, x.compare)
		if (got == Shown) != x.isShown {
			t.Errorf("%s: %s", name, got)
		}
	}
}
