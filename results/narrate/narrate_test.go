package narrate

import (
	"fmt"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestViolation(t *testing.T) {
	n := Narrator{Run: &history.Run{Phases: []history.Phase{{Start: 1e9}}}, Faults: []history.Fault{
		{ID: 3, Kind: "link-delay", Nodes: []int32{1}, Asked: 2e9, Effective: 2e9, Healed: 5e9},
		{ID: 4, Kind: "kill", Target: "raft-leader", Nodes: []int32{1}, Asked: 4e9, Effective: 4e9, Healed: 7e9},
	}}
	lost := checkers.Facts{AtFault: []int32{1}, Cause: new(4), Topic: "orders", Partition: new(int32(0)), Records: 1,
		Offsets: &checkers.Range{First: 7, Last: 7}, Takeover: &checkers.LogChange{Node: 2, Time: 6e9}}
	for want, v := range map[string]checkers.Violation{
		"n1 acknowledged 1 record of orders-0 (offset 7) that was lost; n2 became the leader without it at 5.000 s " +
			"(2.000 s after the start, during fault 3 (link-delay of n1)). Cause: fault 4 (kill of n1) at 3.000 s": {Time: 3e9, Faults: []int{3}, Facts: lost},
		"as stored (7.000 s after the start, on n2, 1.0 s after the end of fault 4 (kill of n1))": {Time: 8e9, Nodes: []int32{2}},
		"as stored (29.000 s after the start, while no fault was active)":                         {Time: 30e9},
		"as stored (on n3)":          {Facts: checkers.Facts{AtFault: []int32{3}}},
		"as stored (during fault 9)": {Faults: []int{9}},
		"as stored":                  {},
	} {
		v.Kind, v.Sentence = "lost-tail", "as stored"
		if got := n.Violation(&v); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestANodeThatOnlySawAViolationIsNotAccused(t *testing.T) {
	v := &checkers.Verdict{Checker: checkers.NoCrash, Violations: []checkers.Violation{
		{Nodes: []int32{1}}, {Nodes: []int32{2, 3}, Facts: checkers.Facts{AtFault: []int32{3}}}}}
	if got, want := Total(v), `2 violations of "no node crashes", some of them by n3`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAWatchedRunWithoutAFailoverAsksForRestarts(t *testing.T) {
	r := &checkers.Report{Verdicts: []checkers.Verdict{{Checker: checkers.Coverage, Measures: []checkers.Measure{
		{Name: checkers.RowGroupFailovers, Needed: 1}, {Name: checkers.RowTxnFailovers, Needed: 1}}}}}
	for want, to := range map[string]*history.Attached{"restart every broker": {}, "run for longer": {BrokenBy: "Docker"}} {
		if got := (Narrator{Run: &history.Run{Attached: to}}).Advice(r); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEachGapIsListedOnce(t *testing.T) {
	r := &checkers.Report{Verdicts: []checkers.Verdict{
		{Checker: "a", Reason: "unread"}, {Checker: "b", Outcome: checkers.Holds, Reason: "fine"},
		{Checker: checkers.Coverage, Missing: []string{"short", "unread"}}}}
	if got, want := fmt.Sprint(r.AllGaps()), "[coverage: short coverage, a: unread]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFindingsAreWordedFromFacts(t *testing.T) {
	lost := checkers.Violation{Kind: "lost-tail", Sentence: "as stored", Facts: checkers.Facts{AtFault: []int32{1}, Topic: "orders", Records: 2}}
	r := &checkers.Report{Verdicts: []checkers.Verdict{{Violations: []checkers.Violation{lost, lost}}}}
	if got := Findings(r); len(got) != 1 || got[0].Count != 2 || got[0].Sentence != Deed(&lost) {
		t.Errorf("got %+v", got)
	}
	if got := r.Verdicts[0].Violations[0].Sentence; got != lost.Sentence {
		t.Errorf("the report was changed: %s", got)
	}
}

func TestALossNamesARetry(t *testing.T) {
	v := &checkers.Violation{Kind: "lost-tail", Facts: checkers.Facts{AtFault: []int32{1}, Topic: "orders", Records: 2, Retried: true}}
	if got, want := Deed(v), "n1 acknowledged 2 records of orders that were lost; the acknowledgement answered a retry"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPossibleCausesAreListedAsAlternatives(t *testing.T) {
	for want, ids := range map[string][]int{
		"fault 1, or fault 3": {1, 3},
		"fault 1, or fault 2, or fault 3, or one of 2 later faults": {1, 2, 3, 4, 5},
	} {
		v := &checkers.Violation{Kind: "lost-tail", Facts: checkers.Facts{PossibleCauses: ids}}
		if got := (Narrator{}).Cause(v); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestAStarvedRunIsNotToldToRunLonger(t *testing.T) {
	lacking := checkers.Verdict{Checker: checkers.Coverage, Outcome: checkers.Inconclusive, Reason: "intervals 7 of 10"}
	for starved, blamesMachine := range map[int]bool{10: false, 90: true} {
		r := &checkers.Report{Outcome: checkers.Inconclusive, Verdicts: []checkers.Verdict{lacking}, StarvedPercent: starved}
		advice := strings.Join(Narrator{Run: &history.Run{}}.Advice(r), "; ")
		if strings.Contains(advice, "other work") != blamesMachine {
			t.Errorf("starved for %d %% of the run: %q", starved, advice)
		}
	}
}
