package report

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

// wrongFetch is a run in which a fetch gets an offset that nobody has committed, 1.5 s after the
// start or much later.
func wrongFetch(t *testing.T, at int64, txn history.TxnID) Input {
	t.Helper()
	dir := t.TempDir()
	r, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	r.Event(history.Event{Node: 1, Boot: 1, Seq: 1, Time: base + second/10, Body: &history.Started{Nodes: []int32{1}}})
	r.Event(history.Event{Node: 1, Boot: 1, Seq: 2, Time: base + second/5, Body: &history.RoleChange{Term: 1, Role: history.RoleLeader, Leader: 1}})
	put := func(id string, at int64, p history.Payload) *history.Operation {
		op := &history.Operation{ID: id, Client: id, Node: 1, Invoke: base + at, Complete: base + at + 1000, Outcome: history.OK, Tagged: history.Tag(p)}
		r.Operation(op)
		return op
	}
	offsets := func(offset int64, partitions ...int32) (out []history.GroupOffset) {
		for _, p := range partitions {
			tp := history.TopicPartition{Topic: "orders", Partition: p}
			out = append(out, history.GroupOffset{PartitionOffset: history.PartitionOffset{TopicPartition: tp, Offset: offset}, Outcome: history.OK})
		}
		return out
	}
	commit := func(id, group string, at int64, partitions ...int32) *history.Operation {
		return put(id, at, &history.OffsetCommitOp{Attempt: history.Attempt{Request: history.RequestOffsetCommit},
			Membership: history.Membership{Group: group}, Offsets: offsets(5, partitions...), Txn: txn})
	}
	v := checkers.Violation{Kind: "offset-not-committed", Time: base + at + 1000, Facts: checkers.Facts{Group: "billing", Topic: "orders", Partition: new(int32(0))}}
	cite := func(op *history.Operation) {
		v.Operations, v.Evidence = append(v.Operations, op.ID), append(v.Evidence, string(opLine(t, op)))
	}
	if owner := commit("owner", "billing", second, 0, 1); txn != (history.TxnID{}) {
		cite(owner)
		put("ender", second+second/10, &history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn}, Txn: txn})
		txn.Number++
	}
	commit("other-partition", "billing", at-second/5, 1)
	commit("other-group", "audit", at-second/10, 0)
	cite(put("observer", at, &history.OffsetFetchOp{Attempt: history.Attempt{Request: history.RequestOffsetFetch}, Group: "billing", Offsets: offsets(6, 0, 1)}))
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	run := &history.Run{Nodes: 1, Phases: []history.Phase{{Name: "start", Start: base, End: base + second/2}, {Name: "steady", Start: base + second/2, End: base + 60*second}}}
	return Input{Dir: dir, Run: run, Report: &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: checkers.CommittedOffsets, Outcome: checkers.Violated, Violations: []checkers.Violation{v}}}}}
}

func TestAGroupsStoryHasTheCommitBeforeAndNothingOfOthers(t *testing.T) {
	ofGroup := []string{"billing commits orders-0 at 5", "OffsetFetch", "gets orders-0 at 6"}
	for name, c := range map[string]struct {
		at   int64
		txn  history.TxnID
		want []string
	}{
		"soon after the start":  {at: second * 3 / 2, want: ofGroup},
		"long after the commit": {at: 40 * second, want: ofGroup},
		"of a transaction":      {40 * second, history.TxnID{Producer: 1, Number: 1}, slices.Insert(slices.Clone(ofGroup), 1, "acknowledged", "EndTxn")},
	} {
		x := Explain(wrongFetch(t, c.at, c.txn))
		var got []string
		for _, m := range slices.Concat(x.Steps, x.Log) {
			got = append(got, m.Text)
		}
		if !slices.EqualFunc(got, c.want, strings.Contains) || strings.Contains(strings.Join(got, " "), "orders-1") {
			t.Errorf("%s: the steps and log lines are %q", name, got)
		}
	}
}
