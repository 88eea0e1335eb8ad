package groups

import (
	"maps"
	"math"
	"slices"

	"soak/history"
)

// offsetValue is what a register holds.
type offsetValue struct {
	offset   int64
	metadata string
}

// neverCommitted is the first value of each register.
var neverCommitted = offsetValue{offset: -1}

func valueOf(o history.GroupOffset) offsetValue {
	if o.Offset < 0 {
		return neverCommitted
	}
	return offsetValue{o.Offset, o.Metadata}
}

func (g *groupOffsets) valueOf(o history.GroupOffset) offsetValue {
	if g.bare {
		o.Metadata = ""
	}
	return valueOf(o)
}

// commitAttempt is what the partitions of one attempt share.
type commitAttempt struct {
	record  int // its number among the group's operations
	node    int32
	visible int64 // no fetch that ended before may have its offsets

	txn     history.TxnID
	txnEnd  int // the number of the transaction's record, -1 without one
	aborted bool
}

// offsetWrite is a commit for one partition. An ok one took effect between call and ret.
type offsetWrite struct {
	offsetValue
	call, ret int64
	by        *commitAttempt // nil: the first value, or an unknown commit that a fetch has shown
}

// commitStream reads a group's operations, and holds each transactional commit back until it knows
// what became of its transaction.
type commitStream struct {
	group *groupOffsets
	write func(*offsetRegister, offsetWrite, history.Outcome)
	fetch func(record int, op *history.Operation, p *history.OffsetFetchOp) // may be nil
	// settle is told that nothing more will come that began before horizon. It may be nil.
	settle func(horizon int64)

	held    []heldCommit
	ends    map[history.TxnID]carrier
	endless int64 // commits whose transaction was never recorded
}

type heldCommit struct {
	*commitAttempt
	call, ret int64
	offsets   []history.GroupOffset
}

// carrier is the end of a transaction that carries offsets.
type carrier struct {
	record       int
	result       history.TxnResult
	asked, ended int64
}

func (s *commitStream) run() {
	s.ends = map[history.TxnID]carrier{}
	every := s.group.checker.settleEvery
	for record, op := range s.group.log.All() {
		if record%every == 0 {
			s.advance(s.group.horizons[record/every])
		}
		switch p := op.Payload().(type) {
		case *history.OffsetCommitOp:
			s.commit(record, op, p)
		case *history.TransactionOp:
			s.ends[p.Txn] = carrier{record, p.Result, p.CommitAsked, op.Complete}
		case *history.OffsetFetchOp:
			if s.fetch != nil {
				s.fetch(record, op, p)
			}
		}
	}
	s.advance(math.MaxInt64)
}

func (s *commitStream) commit(record int, op *history.Operation, p *history.OffsetCommitOp) {
	c := heldCommit{&commitAttempt{record: record, node: op.Node, visible: op.Invoke, txn: p.Txn, txnEnd: -1}, op.Invoke, op.Complete, p.Offsets}
	if p.Request != history.RequestTxnOffsetCommit || op.Outcome == history.Failed {
		s.pass(c, history.OK)
		return
	}
	c.offsets = slices.Clone(c.offsets)
	s.held = append(s.held, c)
}

// pass hands a commit on. Its offsets have the outcome atBest, unless their own is worse.
func (s *commitStream) pass(c heldCommit, atBest history.Outcome) {
	for _, o := range c.offsets {
		if r := s.group.registers[o.TopicPartition]; r != nil {
			if o.Outcome == history.OK || atBest == history.Failed {
				o.Outcome = atBest
			}
			s.write(r, offsetWrite{s.group.valueOf(o), c.call, c.ret, c.commitAttempt}, o.Outcome)
		}
	}
}

func (s *commitStream) advance(horizon int64) {
	past := horizon - attemptReach
	s.held = slices.DeleteFunc(s.held, func(c heldCommit) bool {
		end, known := s.ends[c.txn]
		switch {
		case known:
			s.release(c, end)
		case c.call < past:
			s.endless++
			s.pass(c, history.Unknown)
		default:
			horizon = min(horizon, c.call)
			return false
		}
		return true
	})
	maps.DeleteFunc(s.ends, func(_ history.TxnID, end carrier) bool { return end.ended < past })
	if s.settle != nil {
		s.settle(horizon)
	}
}

// release passes a transactional commit on. Kafka orders it among other commits by its place in the
// log, long before the transaction ends. So it may take effect from its own request on, though
// nobody may see it before the transaction's commit was asked for.
func (s *commitStream) release(c heldCommit, end carrier) {
	c.txnEnd, c.visible = end.record, max(c.visible, end.asked)
	switch {
	case end.result == history.TxnAborted:
		c.aborted = true
		s.pass(c, history.Failed)
	case end.result == history.TxnCommitted && c.ret <= end.asked:
		c.ret = max(c.ret, end.ended)
		s.pass(c, history.OK)
	default: // a late attempt may have missed even a committed transaction
		s.pass(c, history.Unknown)
	}
}
