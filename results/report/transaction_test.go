package report

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestALateRequestStandsWhereTheBrokerGotIt(t *testing.T) {
	in := lose(t)
	v := checkers.Violation{Kind: "torn-transaction", Sentence: "torn", Time: base + 44*second,
		Facts: checkers.Facts{Transaction: &history.TxnID{Producer: 1, Number: 2}, Request: "late", KnownFlaw: "KAFKA-17754"}}
	cite := func(id string, at int64, number uint32, a history.Attempt) {
		op := &history.Operation{ID: id, Client: "txn-1", Node: 1, Invoke: base + at, Complete: base + 44*second, Outcome: history.OK,
			Tagged: history.Tag(&history.TxnRequestOp{Attempt: a, Txn: history.TxnID{Producer: 1, Number: number}})}
		v.Operations, v.Evidence = append(v.Operations, id), append(v.Evidence, string(opLine(t, op)))
	}
	cite("b", 41*second, 2, history.Attempt{Request: history.RequestProduce, Version: 9})
	cite("late", 40*second, 1, history.Attempt{Request: history.RequestEndTxn, Version: 4, Fate: history.FateLate, Delivered: base + 42*second})
	cite("c", 43*second, 2, history.Attempt{Request: history.RequestProduce, Version: 9})
	in.Report.Verdicts = []checkers.Verdict{{Checker: checkers.TxnAtomic, Outcome: checkers.Violated, Violations: []checkers.Violation{v}}}

	page := draw(t, in)
	if !strings.Contains(page, "KAFKA-17754") {
		t.Error("the page does not name the flaw")
	}
	_, rows := storyRows(page)
	var explained []string
	for _, m := range Explain(in).Steps {
		explained = append(explained, m.Text)
	}
	want := []string{"It is held back", "Produce v9", "It ends T1.2 instead", "Produce v9"}
	for _, got := range [][]string{rows, explained} {
		if !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("the steps are %q", got)
		}
	}
}

func TestTheStoryOfALostCommitLeavesRecordsOut(t *testing.T) {
	for checker, want := range map[string]bool{checkers.CommittedOffsets: false, checkers.GroupDelivery: true} {
		in := lose(t)
		v := checkers.Violation{Kind: "lost", Sentence: "lost", Time: base + 21*second, Facts: checkers.Facts{Topic: "orders", Partition: new(int32(0))}}
		in.Report.Verdicts = []checkers.Verdict{{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{v}}}
		_, rows := storyRows(draw(t, in))
		if got := strings.Contains(strings.Join(rows, "\n"), "acknowledges offsets"); got != want {
			t.Errorf("%s: the steps are %q", checker, rows)
		}
	}
}
