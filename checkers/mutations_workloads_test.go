package checkers

import (
	"slices"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The mutations of groups, transactions and recreated topics. They search for their places, so
// they fit any recording.

// eachPayload visits the operations with one type of payload, in the order of the history.
func eachPayload[P history.Payload](change func(*history.Operation, P)) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		for _, op := range s.Ops {
			if p, ok := op.Payload().(P); ok {
				change(op, p)
			}
		}
	}
}

func eachCopy(change func(*history.ClientCopyOp)) func(*judgetest.Story) {
	return eachPayload(func(_ *history.Operation, c *history.ClientCopyOp) { change(c) })
}

func eachFinalOffset(change func(*history.GroupOffset)) func(*judgetest.Story) {
	return eachPayload(func(_ *history.Operation, f *history.OffsetFetchOp) {
		for i := range f.Offsets {
			if f.Final {
				change(&f.Offsets[i])
			}
		}
	})
}

func forgetFinalOffsets(s *judgetest.Story) {
	eachFinalOffset(func(o *history.GroupOffset) { o.Offset, o.Metadata = -1, "" })(s)
}

func assignToAll(s *judgetest.Story) {
	var one []history.TopicPartition
	eachPayload(func(op *history.Operation, a *history.AssignmentOp) {
		if one == nil && len(a.Partitions) > 0 {
			one = a.Partitions[:1]
		}
		if op.Outcome == history.OK && one != nil && !slices.Contains(a.Partitions, one[0]) {
			a.Partitions = slices.Concat(a.Partitions, one)
		}
	})(s)
}

func acceptRefusedCommits(s *judgetest.Story) {
	eachPayload(func(op *history.Operation, c *history.OffsetCommitOp) {
		if op.Outcome == history.Failed && c.Code != 0 {
			op.Outcome, op.Error, c.Code = history.OK, "", 0
			for i := range c.Offsets {
				c.Offsets[i].Outcome = history.OK
			}
		}
	})(s)
}

func dropFirstDeliveries(s *judgetest.Story) {
	s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool {
		d, ok := op.Payload().(*history.DeliveryOp)
		return ok && d.From < 10
	})
}

// swapDeliveries exchanges the first two deliveries of a partition within one tenure.
func swapDeliveries(s *judgetest.Story) {
	type tenure struct {
		client string
		history.TopicPartition
		number int64
	}
	first, done := map[tenure]*history.DeliveryOp{}, false
	eachPayload(func(op *history.Operation, d *history.DeliveryOp) {
		key := tenure{op.Client, d.TopicPartition, d.Tenure}
		if before := first[key]; before != nil && !done {
			*before, *d, done = *d, *before, true
		}
		first[key] = d
	})(s)
}

// neverCatchUp leaves each group one record behind, also after two minutes with new members.
func neverCatchUp(s *judgetest.Story) {
	var again []*history.Operation
	eachPayload(func(op *history.Operation, e *history.GroupEndOp) {
		if e.Replaced || len(e.Ends) == 0 {
			return
		}
		op.Outcome, op.Error, e.Behind = history.Failed, "still behind", slices.Clone(e.Ends[:1])
		e.Behind[0].Offset--
		next, end := *op, *e
		end.Replaced = true
		next.ID, next.Invoke, next.Complete, next.Tagged = op.ID+"0000", op.Complete, op.Complete+120*judgetest.Second, history.Tag(&end)
		again = append(again, &next)
	})(s)
	if len(again) == 0 {
		return
	}
	s.Ops = append(slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { // members stay for that wait
		m, ok := op.Payload().(*history.MemberOp)
		return ok && m.Change == history.MemberLeft && op.Invoke >= again[0].Invoke
	}), again...)
}

// txnReads says which reads of transactions a mutation changes.
type txnReads bool

const (
	inFinalRead txnReads = true
	inLiveReads txnReads = false
)

func eachTxnRead(which txnReads, change func(*history.TxnReadOp)) func(*judgetest.Story) {
	return eachPayload(func(_ *history.Operation, r *history.TxnReadOp) {
		if txnReads(r.Final) == which && len(r.Spans) > 0 {
			change(r)
		}
	})
}

func eachFinalSpan(change func(*history.TxnSpan)) func(*judgetest.Story) {
	return eachTxnRead(inFinalRead, func(r *history.TxnReadOp) {
		for i := range r.Spans {
			change(&r.Spans[i])
		}
	})
}

func emptyPartitionZero(s *judgetest.Story) {
	eachTxnRead(inFinalRead, func(r *history.TxnReadOp) {
		if r.Partition == 0 {
			r.Spans = nil
		}
	})(s)
}

func repeatFirstSpan(r *history.TxnReadOp) {
	last := &r.Spans[len(r.Spans)-1]
	last.Txn, last.Index, last.Count = r.Spans[0].Txn, r.Spans[0].Index, 1
}

// showAborted ends one read of each partition with a record of an aborted transaction.
func showAborted(which txnReads) func(*judgetest.Story) {
	return func(s *judgetest.Story) {
		aborted := map[history.TopicPartition]history.TxnSpan{}
		eachPayload(func(_ *history.Operation, t *history.TransactionOp) {
			for _, w := range t.Writes {
				if t.Result == history.TxnAborted && w.Outcome == history.OK {
					aborted[w.TopicPartition] = history.TxnSpan{Txn: t.Txn, Index: w.Index}
				}
			}
		})(s)
		eachTxnRead(which, func(r *history.TxnReadOp) {
			if a, found := aborted[r.TopicPartition]; found {
				last := &r.Spans[len(r.Spans)-1]
				last.Txn, last.Index, last.Count = a.Txn, a.Index, 1
				delete(aborted, r.TopicPartition)
			}
		})(s)
	}
}

func skipFirstTxnRead(s *judgetest.Story) {
	done := false
	eachTxnRead(inLiveReads, func(r *history.TxnReadOp) {
		if !done {
			r.Spans, done = r.Spans[1:], true
		}
	})(s)
}

func acceptRefusedEnds(s *judgetest.Story) {
	eachPayload(func(op *history.Operation, r *history.TxnRequestOp) {
		if r.Request == history.RequestEndTxn && r.Commit && r.Code != 0 {
			op.Outcome, op.Error, r.Code = history.OK, "", 0
		}
	})(s)
}

// stableAtTheEnd holds each last stable offset at 0 until the transactional ids are initialised
// anew, which comes a minute later than it did.
func stableAtTheEnd(s *judgetest.Story) {
	var last *history.Operation
	eachPayload(func(op *history.Operation, look *history.StableOffsetsOp) {
		if look.Ended != 0 {
			op.Invoke, op.Complete, look.Ended = op.Invoke+60*judgetest.Second, op.Complete+60*judgetest.Second, look.Ended+60*judgetest.Second
			return
		}
		last = op
		for i := range look.Partitions {
			look.Partitions[i].Stable = 0
		}
	})(s)
	if last != nil {
		last.Invoke, last.Complete = last.Invoke+59*judgetest.Second, last.Complete+59*judgetest.Second
	}
}

// neverStable holds each last stable offset at 0, up to a last look that comes a minute later.
func neverStable(s *judgetest.Story) {
	var last *history.Operation
	eachPayload(func(op *history.Operation, look *history.StableOffsetsOp) {
		last = op
		for i := range look.Partitions {
			look.Partitions[i].Stable = 0
		}
	})(s)
	if last != nil {
		last.Invoke, last.Complete = last.Invoke+60*judgetest.Second, last.Complete+60*judgetest.Second
	}
}

func eachStampedRecord(change func(*history.StampedRecord)) func(*judgetest.Story) {
	return eachPayload(func(_ *history.Operation, r *history.IncarnationReadOp) {
		for i := range r.Records {
			change(&r.Records[i])
		}
	})
}

// keepFirstRecord begins each incarnation with the first record that was ever read.
func keepFirstRecord(s *judgetest.Story) {
	var first *history.Stamp
	eachStampedRecord(func(r *history.StampedRecord) {
		if first == nil {
			first = &r.Stamp
		}
		if r.Offset == 0 {
			r.Stamp = *first
		}
	})(s)
}
