package judge_test

import (
	"slices"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

// judgePermanent pleads an excuse for an anomaly that lasts from the first minute of a healthy
// cluster to the end of its ten.
func judgePermanent(excuse judge.Excuse, kind string) judge.Verdict {
	s, at := judgetest.ForeignRun()
	s.Run.Contract.Acks = judge.AllReplicas
	s.Run.Phases[0].End, s.Run.Phases[1].Start = at(600), at(600)
	entry := &judge.Entry{Info: judge.Info{ID: "any"}, Kinds: judge.Kinds{kind: ""}}
	checker := entry.Base(judgetest.Alone(&s.Run))
	during := judge.Window{From: at(60), To: at(600)}
	checker.Suspect(judge.Anomaly{
		Violation: judge.Violation{Kind: kind, Sentence: "it lasts", Time: at(600), Nodes: []int32{1}, Facts: judge.Facts{}.Overdue(20*time.Second, during.Length())},
		During:    during, Written: during.From,
	}.Plead(judge.Grounds{Excuse: excuse, Place: "n1", Window: during, Why: "a checker says so"}))
	return checker.Verdict(1, "anomalies", "it holds", nil)
}

func TestEveryExcuseEndsOrSaysWhyNot(t *testing.T) {
	for _, e := range judge.ExcuseTable() {
		end, listed := judge.ExcuseEnds()[e.Excuse]
		if !listed || end.Causes == "" {
			t.Errorf("%s does not say what can cause its anomaly: add it to ExcuseEnds", e.Excuse)
		}
		for _, kind := range slices.Concat(e.Tolerated, e.Inconclusive) {
			mayLast := end.Forever != "" && (end.ForeverKinds == nil || slices.Contains(end.ForeverKinds, kind))
			if v := judgePermanent(e.Excuse, kind); (v.Outcome == judge.Violated) == mayLast {
				t.Errorf("%s, for a permanent %s: %s, and the table says %q", e.Excuse, kind, v.Outcome, end.Forever)
			}
		}
	}
}
