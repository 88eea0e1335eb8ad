package measure

import (
	"slices"
	"testing"

	"soak/history"
)

var ofGroups = []string{LongestStall, HighestLag, ProcessedTwice, Rebalances, TransactionsPerSecond}

// withGroup measures a load of 10 s with these operations, one a second.
func withGroup(t *testing.T, payloads ...history.Payload) *Measures {
	t.Helper()
	dir := t.TempDir()
	run := &history.Run{Payloads: []history.PayloadUse{{Kind: history.KindMember}, {Kind: history.KindTransaction}},
		Phases: []history.Phase{{Name: "steady", Start: from}, {Name: "drain", Start: from + 10*second}}}
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range payloads {
		op := &history.Operation{ID: "x", Invoke: from + int64(i)*second, Complete: from + int64(i)*second, Outcome: history.OK}
		if op.Produce, _ = p.(*history.ProduceOp); op.Produce == nil {
			op.Tagged = history.Tag(p)
		}
		rec.Operation(op)
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	return measured(t, dir, run)
}

func TestMeasuresOfGroupsAndTransactions(t *testing.T) {
	member := &history.MemberOp{Group: "g", Change: history.MemberStarted, Topics: []string{"in"}}
	write := &history.ProduceOp{Topic: "in", Count: 3, Offsets: []int64{0, 1, 2}}
	assign := func(generation int32) history.Payload {
		return &history.AssignmentOp{Attempt: history.Attempt{Request: history.RequestSyncGroup}, Membership: history.Membership{Group: "g", Generation: generation}}
	}
	deliver := func(from int64) history.Payload {
		return &history.DeliveryOp{Group: "g", TopicPartition: history.TopicPartition{Topic: "in"}, From: from, To: 3}
	}
	txn := func(result history.TxnResult) history.Payload {
		return &history.TransactionOp{Txn: history.TxnID{Producer: 1, Number: 1}, Result: result}
	}
	committed := txn(history.TxnCommitted)
	m := withGroup(t, member, assign(1), write, assign(2), committed, committed, committed, txn(history.TxnAborted), txn(history.TxnUnknown), committed,
		committed, deliver(0), deliver(1)) // after the load
	for name, want := range map[string]float64{LongestStall: 9, HighestLag: 3, ProcessedTwice: 2, Rebalances: 1, TransactionsPerSecond: 0.4} {
		if v := m.Value(name); !v.Known || v.Value != want {
			t.Errorf("%s is %+v, want %g", name, v, want)
		}
	}
	if got := m.Samples(TransactionsPerSecond); !slices.Equal(got, []float64{0.2, 0.6}) {
		t.Errorf("windows of transactions: %v", got)
	}

	for name, c := range map[string]struct {
		m     *Measures
		known []string
	}{
		"nothing was recorded":  {withGroup(t), nil},
		"nothing was written":   {withGroup(t, member, assign(1)), nil},
		"nothing was processed": {withGroup(t, member, assign(1), write), []string{LongestStall, HighestLag}},
	} {
		for _, n := range ofGroups {
			if v := c.m.Value(n); v.Known != slices.Contains(c.known, n) || v.Apart {
				t.Errorf("%s: %s is %+v", name, n, v)
			}
		}
	}
}

func TestRunsWithoutGroupsHaveNoSuchMeasures(t *testing.T) {
	dir, run := example(t, nil)
	m := measured(t, dir, run)
	for _, name := range ofGroups {
		if v := m.Value(name); v.Known || !v.Apart {
			t.Errorf("%s is %+v, want it not applicable", name, v)
		}
	}
}
