package lineage

import (
	"cmp"
	"math"
	"slices"

	"soak/checkers"
	"soak/history"
)

// subject is what a violation is about, and when.
type subject struct {
	topic      string
	partitions []history.TopicPartition
	group      string
	txnID      string
	nodes      []int32

	// The evidence lies between since and until. If it is only the final read, since is unknown until
	// a leader's log reaches offset.
	since, until       int64
	offset, lastOffset int64 // -1: none

	overdue bool // something did not happen in time
}

const (
	maxPartitions = 2
	unknown       = math.MaxInt64
)

func subjectOf(v *checkers.Violation, events []*history.Event, ops []*history.Operation) subject {
	f := v.Facts
	s := subject{topic: f.Topic, group: f.Group, nodes: slices.Concat(f.AtFault, v.Nodes), since: unknown, until: cmp.Or(v.Time, unknown), offset: -1, lastOffset: -1, overdue: f.Bound > 0}
	if f.Partition != nil {
		s.add(history.TopicPartition{Topic: f.Topic, Partition: *f.Partition})
	}
	if f.Offsets != nil {
		s.offset, s.lastOffset = f.Offsets.First, f.Offsets.Last
	}
	for _, change := range []*checkers.LogChange{f.Takeover, f.Truncation} {
		if change != nil {
			s.until, s.nodes = max(s.until, change.Time), append(s.nodes, change.Node)
		}
	}
	for _, e := range events {
		s.since = min(s.since, e.Time)
		s.learnEvent(e)
	}
	for _, op := range ops {
		if op.Drain == nil {
			s.since = min(s.since, op.Invoke)
		}
		s.learnOperation(op)
	}
	return s
}

func (s *subject) add(p history.TopicPartition) {
	if len(s.partitions) < maxPartitions && !s.has(p) {
		s.partitions, s.topic = append(s.partitions, p), cmp.Or(s.topic, p.Topic)
	}
}

func (s *subject) has(p history.TopicPartition) bool { return slices.Contains(s.partitions, p) }

func (s *subject) coordinated() bool { return s.group != "" || s.txnID != "" }

func (s *subject) learnEvent(e *history.Event) {
	if p, ok := partitionOf(e); ok {
		s.add(p)
	}
	group, txnID, _ := coordinatedBy(e)
	s.group, s.txnID = cmp.Or(s.group, group), cmp.Or(s.txnID, txnID)
}

func (s *subject) learnOperation(op *history.Operation) {
	switch p := op.Payload().(type) {
	case *history.ProduceOp:
		s.add(history.TopicPartition{Topic: p.Topic, Partition: p.Partition})
	case *history.ConsumeOp:
		s.add(history.TopicPartition{Topic: p.Topic, Partition: p.Partition})
	case *history.MetaOp:
		s.topic = cmp.Or(s.topic, p.Name)
	case *history.TransactionOp:
		s.txnID = cmp.Or(s.txnID, p.TransactionalID)
	case *history.TxnRequestOp:
		s.txnID = cmp.Or(s.txnID, p.TransactionalID)
	}
}

// partitionOf is the partition whose replica an event tells of.
func partitionOf(e *history.Event) (history.TopicPartition, bool) {
	switch b := e.Body.(type) {
	case *history.Partition:
		return history.TopicPartition{Topic: b.Topic, Partition: b.Partition}, true
	case *history.ISRRequest:
		return b.TopicPartition, true
	case *history.Truncation:
		return b.TopicPartition, true
	case *history.CopiesSeen:
		return b.TopicPartition, true
	case *history.ReplicaSeen:
		return b.TopicPartition, true
	case *history.SegmentSeen:
		return b.TopicPartition, true
	case *history.FetchSeen:
		return b.TopicPartition, true
	}
	return history.TopicPartition{}, false
}

// coordinatedBy is the group or transactional id that an event tells of, and its coordinator's log.
func coordinatedBy(e *history.Event) (group, txnID string, log history.TopicPartition) {
	switch b := e.Body.(type) {
	case *history.GroupChange:
		return b.Group, "", b.TopicPartition
	case *history.MemberRemoval:
		return b.Group, "", b.TopicPartition
	case *history.GroupState:
		return b.Group, "", b.TopicPartition
	case *history.TxnState:
		return "", b.ID, b.TopicPartition
	}
	return "", "", log
}
