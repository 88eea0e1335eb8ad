package checkers

import (
	"slices"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

// The mutations of a share group.

// firstPayload finds the first successful operation with such a payload.
func firstPayload[P history.Payload](s *judgetest.Story, such func(*history.Operation, P) bool) (*history.Operation, P) {
	for _, op := range s.Ops {
		if p, ok := op.Payload().(P); ok && op.Outcome == history.OK && such(op, p) {
			return op, p
		}
	}
	panic("the history has no such operation")
}

func firstAccept(s *judgetest.Story) (*history.Operation, *history.ShareAckOp) {
	return firstPayload(s, func(_ *history.Operation, a *history.ShareAckOp) bool { return len(a.Accepted) > 0 })
}

// endShares lets the members' last phase begin at once. A run ends as soon as nothing is missing,
// so the changed one would have gone on.
func endShares(s *judgetest.Story) {
	first, _ := firstAccept(s)
	end, _ := firstPayload(s, func(_ *history.Operation, p *history.ShareStepOp) bool { return p.Step == history.ShareEnd })
	end.Invoke = first.Complete
}

// forgetOffsets takes offsets out of all acknowledgements, and out of the deliveries from one on.
func forgetOffsets(s *judgetest.Story, gone func(history.TopicPartition, int64) bool, from int16) {
	eachPayload(func(_ *history.Operation, f *history.ShareFetchOp) {
		f.Acquired = slices.DeleteFunc(f.Acquired, func(a history.ShareAcquired) bool { return gone(f.TopicPartition, a.Offset) && a.Delivery >= from })
	})(s)
	eachPayload(func(_ *history.Operation, a *history.ShareAckOp) {
		for _, list := range []*[]int64{&a.Accepted, &a.Rejected} {
			*list = slices.DeleteFunc(*list, func(offset int64) bool { return gone(a.TopicPartition, offset) })
		}
	})(s)
	endShares(s)
}

func skipAddedPartition(s *judgetest.Story) {
	_, added := firstPayload(s, func(_ *history.Operation, p *history.ShareStepOp) bool { return p.Step == history.ShareAdded })
	forgetOffsets(s, func(p history.TopicPartition, offset int64) bool { return p == added.TopicPartition && offset < 10 }, 0)
}

func dropReleasedRecord(s *judgetest.Story) {
	_, a := firstPayload(s, func(_ *history.Operation, a *history.ShareAckOp) bool { return len(a.Released) > 0 })
	forgetOffsets(s, func(p history.TopicPartition, offset int64) bool {
		return p == a.TopicPartition && slices.Contains(a.Released, offset)
	}, 2)
}

func overcountReleasedRecord(s *judgetest.Story) {
	dropReleasedRecord(s)
	eachPayload(func(_ *history.Operation, f *history.ShareFetchOp) {
		for i := range f.Acquired {
			f.Acquired[i].Delivery += 4
		}
	})(s)
}

// stopShares has a partition deliver nothing, and the run wait for that as long as it would.
func stopShares(s *judgetest.Story) {
	forgetOffsets(s, func(p history.TopicPartition, _ int64) bool { return p.Partition == 0 }, 0)
	end, _ := firstPayload(s, func(_ *history.Operation, p *history.ShareStepOp) bool { return p.Step == history.ShareEnd })
	eachPayload(func(op *history.Operation, w *history.ShareWriteOp) {
		w.Probe = op.Complete > end.Complete-10*judgetest.Second && !slices.ContainsFunc(s.Faults, func(f *history.Fault) bool { return f.Healed > op.Complete })
	})(s)
	end.Complete += 90 * judgetest.Second
}

// releaseMeansAccept makes each record that came again after a release one that should not have.
func releaseMeansAccept(s *judgetest.Story) {
	eachPayload(func(_ *history.Operation, a *history.ShareAckOp) {
		a.Accepted, a.Released = append(a.Accepted, a.Released...), nil
	})(s)
}

// ignoreLocks gives each fetch what the one before it has acquired of the partition.
func ignoreLocks(s *judgetest.Story) {
	before := map[history.TopicPartition][]history.ShareAcquired{}
	eachPayload(func(op *history.Operation, f *history.ShareFetchOp) {
		if own := f.Acquired; op.Outcome == history.OK {
			f.Acquired, before[f.TopicPartition] = slices.Concat(before[f.TopicPartition], own), own
		}
	})(s)
}

// deliverAborted adds an aborted batch to the next fetch that passes it.
func deliverAborted(s *judgetest.Story) {
	var aborted []uint32
	eachPayload(func(_ *history.Operation, p *history.ShareStepOp) {
		if p.Step == history.ShareAbort {
			aborted = append(aborted, p.Txn)
		}
	})(s)
	_, w := firstPayload(s, func(_ *history.Operation, w *history.ShareWriteOp) bool { return slices.Contains(aborted, w.Txn) })
	_, f := firstPayload(s, func(_ *history.Operation, f *history.ShareFetchOp) bool {
		return f.TopicPartition == w.TopicPartition && len(f.Acquired) > 0 && f.Acquired[0].Offset > w.Offset
	})
	f.Acquired = slices.Insert(f.Acquired, 0, history.ShareAcquired{Offset: w.Offset, Record: w.First, Delivery: 1})
}

func shiftShareRecords(s *judgetest.Story) {
	_, f := firstPayload(s, func(_ *history.Operation, f *history.ShareFetchOp) bool { return len(f.Acquired) > 0 })
	f.Acquired[0].Record++
}
