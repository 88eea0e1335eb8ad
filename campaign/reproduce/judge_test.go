package reproduce

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
)

func lossReport() *checkers.Report {
	return &checkers.Report{Format: checkers.ReportFormat, Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: "acked-records", Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail", Faults: []int{1}}}},
		{Checker: checkers.Coverage, Measures: []checkers.Measure{{Name: "intervals", Seen: 8, Needed: 10}, {Name: "faults", Seen: 1, Needed: 1}}},
	}}
}

func TestOnlyATryThatCouldHaveFailedIsClean(t *testing.T) {
	kill := []history.Fault{{ID: 1, Kind: "kill", Effective: 1}}
	c := &Case{run: &history.Run{}, report: lossReport(), failure: &lossReport().Failures()[0], faults: kill}
	missing := func(text string, m checkers.Measure) func(*judged) {
		return func(j *judged) {
			j.report.Outcome, j.report.Verdicts[1] = checkers.Inconclusive, checkers.Verdict{Checker: checkers.Coverage, Reason: text, Measures: []checkers.Measure{m}}
		}
	}
	for name, x := range map[string]struct {
		want   Outcome
		change func(*judged)
	}{
		"it holds":        {Clean, func(*judged) {}},
		"another kind":    {Shown, func(j *judged) { j.report.Verdicts[0].Violations = []checkers.Violation{{Kind: "lost-middle"}} }},
		"another failure": {Other, func(j *judged) { j.report.Verdicts[0].Violations = []checkers.Violation{{Kind: "corrupt"}} }},
		"not judged":      {Undecided, func(j *judged) { j.report.Verdicts[0].Outcome = checkers.NotApplicable }},
		"no such checker": {Undecided, func(j *judged) { j.report.Verdicts = j.report.Verdicts[1:] }},
		"excused": {Undecided, func(j *judged) {
			j.report.Verdicts[0].Excused = []checkers.Excused{{Kind: "lost-tail", Ruling: checkers.RulingInconclusive}}
		}},
		"the fault never came": {Undecided, func(j *judged) { j.faults = nil }},
		"a fault is left out":  {Undecided, func(j *judged) { j.run.Schedule = &history.Schedule{LeftOut: 1} }},
		"less is offered":      {Undecided, func(j *judged) { j.run.NotOffered = []string{"transactions"} }},
		"the harness failed":   {Undecided, func(j *judged) { j.report.HarnessError = "no space" }},
		"as short as the run":  {Clean, missing("intervals 8 of 10", checkers.Measure{Name: "intervals", Seen: 8, Needed: 10})},
		"shorter than the run": {Undecided, missing("intervals 3 of 10", checkers.Measure{Name: "intervals", Seen: 3, Needed: 10})},
		"another minimum":      {Undecided, missing("faults 0 of 1", checkers.Measure{Name: "faults", Needed: 1})},
	} {
		j := judged{
			plan: &scenario.Scenario{Faults: []scenario.Fault{{Kind: "kill"}}}, faults: kill, run: &history.Run{Phases: []history.Phase{{Name: "drain", End: 1}}},
			report: &checkers.Report{Outcome: checkers.Holds, Verdicts: []checkers.Verdict{{Checker: "acked-records", Outcome: checkers.Holds}, {Checker: checkers.Coverage, Outcome: checkers.Holds}}},
		}
		x.change(&j)
		if got, why := c.judge(j, nil); got != x.want {
			t.Errorf("%s: %s (%s), want %s", name, got, why, x.want)
		}
	}
}

func TestOneOfTwoBugsCanBeFixed(t *testing.T) {
	crash := checkers.Verdict{Checker: checkers.NoCrash, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "panic"}}}
	both := lossReport()
	both.Verdicts = append(both.Verdicts, crash)
	kill := []history.Fault{{ID: 1, Kind: "kill", Effective: 1}}
	for name, x := range map[string]struct {
		stored  *checkers.Report
		records checkers.Outcome
		ended   int64
		want    Outcome
	}{
		"the other failure was there": {both, checkers.Holds, 1, Clean},
		"it is new":                   {lossReport(), checkers.Holds, 1, Other},
		"it keeps records unread":     {both, checkers.Inconclusive, 1, Other},
		"it ends the run":             {both, checkers.Holds, 0, Other},
	} {
		c := &Case{run: &history.Run{}, report: x.stored, failure: &lossReport().Failures()[0], faults: kill}
		verdicts := []checkers.Verdict{{Checker: "acked-records", Outcome: x.records}, {Checker: checkers.Coverage, Outcome: checkers.Holds}, crash}
		got, why := c.judge(judged{
			plan: &scenario.Scenario{Faults: []scenario.Fault{{Kind: "kill"}}}, faults: kill, run: &history.Run{Phases: []history.Phase{{Name: "drain", End: x.ended}}},
			report: &checkers.Report{Outcome: checkers.Violated, Verdicts: verdicts},
		}, nil)
		if got != x.want {
			t.Errorf("%s: %s (%s), want %s", name, got, why, x.want)
		}
	}
}

func TestAKnownBugIsTheSameUnderAnyID(t *testing.T) {
	reportOf := func(checker, kind, bug string) *checkers.Report {
		verdict := violated(checker, kind)
		verdict.Violations[0].Facts.KnownFlaw = bug
		return &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}
	}
	stored := reportOf(checkers.AckedRecords, "lost-tail", "one")
	c := &Case{report: stored, failure: &stored.Failures()[0]}
	for bug, want := range map[string]Outcome{"one": Shown, "another": Other} {
		if got, why := c.judge(judged{report: reportOf(checkers.NoCrash, "panic", bug)}, nil); got != want {
			t.Errorf("a panic of the known bug %s: %s (%s), want %s", bug, got, why, want)
		}
	}
}

// The manual has this table.
func TestTheRateSetsTheTries(t *testing.T) {
	for r, want := range map[rate]int{{5, 5}: 2, {4, 5}: 3, {2, 5}: 9, {1, 5}: 20, {0, 5}: 20, {}: 5} {
		if got := r.tries(); got != want {
			t.Errorf("%+v: %d tries, want %d", r, got, want)
		}
	}
}

func TestTriesEndOnceTheyDecide(t *testing.T) {
	letters := map[byte]Outcome{'s': Shown, 'c': Clean, 'o': Other, 'u': Undecided}
	for _, x := range []struct {
		search
		tries string
		want  Outcome
		says  string
	}{
		{search{wanted: 2, known: rate{5, 5}}, "cc", Clean, "chance of 4 %"},
		{search{wanted: 2, known: rate{5, 5}}, "cuc", Clean, "2 of 3"},
		{search{wanted: 5}, "ccccc", Clean, "less than 46 %"},
		{search{wanted: 1, sameBuild: true}, "c", Clean, "no fix"},
		{search{wanted: 1, sameBuild: true, o: Options{First: true}}, "c", Undecided, "no fix"},
		{search{wanted: 5}, "cos", Shown, "1 of 3"},
		{search{wanted: 3, o: Options{Times: 3}}, "scs", Shown, "2 of 3"},
		{search{wanted: 3, o: Options{Times: 3, First: true}}, "s", Shown, "1 of 1"},
		{search{wanted: 5}, "oo", Other, "another failure"},
		{search{wanted: 2}, "coc", Other, "1 of 3"},
		{search{wanted: 2}, "ucuu", Undecided, "no verdict in 3 of 4"},
		{search{wanted: 3, o: Options{Times: 3}}, "ucu", Undecided, "no verdict"},
		{search{wanted: 2, key: window}, "cc", Undecided, "has never shown it"},
		{search{wanted: 2, known: rate{0, 5}}, "cc", Undecided, "5 clean runs too"},
	} {
		for x.more() > 0 && len(x.Tries) < len(x.tries) {
			x.Tries = append(x.Tries, Try{Outcome: letters[x.tries[len(x.Tries)]]})
		}
		if x.conclude(false); x.more() != 0 || len(x.Tries) != len(x.tries) || x.Outcome != x.want || !strings.Contains(x.Sentence+x.Proves, x.says) {
			t.Errorf("%s: %d more after %+v", x.tries, x.more(), x.Result)
		}
	}
}

func TestADeeperRootCountsOnlyOnceShrinkingHasSeenIt(t *testing.T) {
	c := &Case{report: lossReport(), failure: &lossReport().Failures()[0]}
	try := judged{report: lossReport()}
	try.report.Verdicts[1] = checkers.Verdict{Checker: checkers.Responses, Violations: []checkers.Violation{{Kind: "unreplicated-ack"}}}
	if got, _ := c.judge(try, nil); got != Other || c.deeper(try) == nil {
		t.Fatalf("%s, caused by %v", got, c.deeper(try))
	}
	c.roots = []string{c.deeper(try).ID}
	if got, _ := c.judge(try, nil); got != Shown {
		t.Errorf("%s, although %v causes it", got, c.roots)
	}
	if try.report.Verdicts[0].Violations = nil; c.deeper(try) == nil {
		t.Error("the cause counts only together with its rare effect")
	}
	if try.report.Verdicts[1].Violations[0].Kind = "stale-epoch-served"; c.deeper(try) != nil {
		t.Error("a failure that cannot cause a loss is taken for its cause")
	}
}
