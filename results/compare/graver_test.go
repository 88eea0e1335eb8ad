package compare

import (
	"slices"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAnOngoingFailureThatNowLosesRecordsIsWorse(t *testing.T) {
	broken := func(checker, kind string) checkers.Verdict {
		return checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind}}}
	}
	root := broken("replication", "isr-lacks-committed")
	harmless := []*checkers.Report{{Verdicts: []checkers.Verdict{root}}}
	losing := []*checkers.Report{{Verdicts: []checkers.Verdict{root, broken(checkers.AckedRecords, "lost-tail")}}}
	worse, better := Verdicts{Findings: Findings(harmless, losing)}, Verdicts{Findings: Findings(losing, harmless)}
	if len(worse.Findings) != 1 || worse.outcome() != Worse || better.outcome() != Fine {
		t.Errorf("%+v, and backwards %+v", worse.Findings, better.Findings)
	}
}

func TestAnyRiseInRankIsWorse(t *testing.T) {
	with := func(impact string) []*checkers.Report {
		finding := &history.SearchFinding{Signature: "ListOffsets/offset", Impact: impact}
		v := checkers.Violation{Kind: "wrong-value", Facts: checkers.Facts{Symptom: finding.Signature, Sequence: finding}}
		return []*checkers.Report{{Verdicts: []checkers.Verdict{{Checker: checkers.Sequences, Outcome: checkers.Violated, Violations: []checkers.Violation{v}}}}}
	}
	rising := []string{"failure", "hang", "data"}
	for i, before := range rising {
		for k, after := range rising {
			v := Verdicts{Findings: Findings(with(before), with(after))}
			if (v.outcome() == Worse) != (k > i) {
				t.Errorf("from %s to %s: %+v", before, after, v.Findings)
			}
		}
	}
}

func TestALossWithAnotherCauseNeverPasses(t *testing.T) {
	losingAt := func(kind string) *Run {
		dir := t.TempDir()
		rec, err := history.NewRecorder(dir)
		if err != nil {
			t.Fatal(err)
		}
		rec.Fault(history.Fault{ID: 1, Kind: kind, Effective: 1})
		if err := rec.Close(); err != nil {
			t.Fatal(err)
		}
		loss := checkers.Violation{Kind: "lost-tail", Facts: checkers.Facts{Cause: new(1)}}
		verdict := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{loss}}
		return &Run{Folder: dir, Report: &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}}
	}
	kill, pause := []*Run{losingAt("kill")}, []*Run{losingAt("pause")}
	for name, c := range map[string]struct {
		old, now []*Run
		want     Outcome
	}{
		"the same cause":        {kill, kill, Fine},
		"one of the old causes": {slices.Concat(kill, pause), pause, Fine},
		"another cause, once":   {kill, pause, Inconclusive},
		"another cause, always": {slices.Repeat(kill, 4), slices.Repeat(pause, 4), Worse},
	} {
		if v := verdicts(c.old, c.now); v.outcome() != c.want {
			t.Errorf("%s: outcome %d of %+v", name, v.outcome(), v.Findings)
		}
	}
}
