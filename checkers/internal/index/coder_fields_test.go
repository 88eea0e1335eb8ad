package index

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
	"soak/internal/testkit/eachfield"
)

// readerOf reads what a coder has written, by way of its bytes.
func readerOf(w *coder) *coder {
	var e encoded
	e.take(w)
	r := &coder{names: w.names, ids: true}
	r.load(e)
	return r
}

func TestEveryFieldSurvivesTheCoder(t *testing.T) {
	for _, op := range []*history.Operation{
		{Produce: &history.ProduceOp{}}, {Consume: &history.ConsumeOp{}}, {Outcome: history.OK, Produce: &history.ProduceOp{}},
	} {
		eachfield.Vary(op, func(path string) {
			var p Partition
			if op.Produce != nil {
				p = Partition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}
			} else {
				p = Partition{Topic: op.Consume.Topic, Partition: op.Consume.Partition}
			}
			w := &coder{names: &interner{}}
			partitionCodec(p).sentOrRead(w, op)
			got := partitionCodec(p).sentOrRead(readerOf(w), nil)
			if diff := cmp.Diff(op, got); diff != "" {
				t.Errorf("%s is lost in the checkers' store:\n%s", path, diff)
			}
		})
	}
}

func TestEveryFieldOfATransactionSurvivesTheCoder(t *testing.T) {
	survives := func(p history.Payload) func(string) {
		return func(path string) {
			op, w := &history.Operation{ID: "a", Invoke: 5, Tagged: history.Tag(p)}, &coder{names: &interner{}}
			byNumber(w, op)
			if diff := cmp.Diff(op, byNumber(readerOf(w), nil)); diff != "" {
				t.Errorf("%s is lost in the checkers' store:\n%s", path, diff)
			}
		}
	}
	whole, request, commit := new(history.TransactionOp), &history.TxnRequestOp{Granted: new(history.ProducerEpoch)}, new(history.OffsetCommitOp)
	read := &history.TxnReadOp{Spans: make([]history.TxnSpan, 1)}
	eachfield.Vary(whole, survives(whole))
	eachfield.Vary(request, survives(request))
	eachfield.Vary(commit, survives(commit))
	eachfield.Vary(&read.Spans[0], survives(read))
}

func TestAnOperationInheritsNothingFromTheOneBefore(t *testing.T) {
	ops := []*history.Operation{
		{ID: "a", Outcome: history.Failed, Error: "no", Throttle: 1, Consume: &history.ConsumeOp{Repeats: 2}},
		{Outcome: history.OK, Produce: &history.ProduceOp{Retried: true}},
		{Outcome: history.OK, Produce: &history.ProduceOp{}},
		{Outcome: history.OK, Consume: &history.ConsumeOp{}},
	}
	var p Partition
	w := &coder{names: &interner{}}
	for _, op := range ops {
		partitionCodec(p).sentOrRead(w, op)
	}
	r := readerOf(w)
	for i, op := range ops {
		if diff := cmp.Diff(op, partitionCodec(p).sentOrRead(r, nil)); diff != "" {
			t.Errorf("operation %d:\n%s", i, diff)
		}
	}
}
