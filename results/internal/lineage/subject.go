package lineage

import (
	"cmp"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/history/traffic"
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

	facts checkers.Facts

	latest int64 // of a step that may have to do with it

	overdue    bool                 // something did not happen in time
	working    bool                 // a node did too much
	operations bool                 // the evidence has some
	changes    []*history.Operation // those of them that change the topic
	answer     *traffic.Exchange    // that is the evidence, nil if none is
}

const (
	maxPartitions = 2
	unknown       = math.MaxInt64
)

func subjectOf(v *checkers.Violation, events []*history.Event, ops []*history.Operation) subject {
	f := v.Facts
	s := subject{facts: f, topic: f.Topic, group: f.Group, nodes: slices.Concat(f.AtFault, v.Nodes), since: unknown, until: cmp.Or(v.Time, unknown), offset: -1, lastOffset: -1, overdue: f.Bound > 0}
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
		s.latest, s.operations = max(s.latest, op.Complete), true
		s.learnOperation(op)
	}
	for _, line := range v.Evidence {
		if r := new(traffic.Record); strings.HasPrefix(line, `{"exchange":`) && json.Unmarshal([]byte(line), r) == nil && r.Exchange != nil {
			s.answer, s.since, s.txnID = r.Exchange, min(s.since, r.Exchange.Sent), cmp.Or(s.txnID, r.Exchange.TransactionalID)
		}
	}
	if s.latest = max(s.latest, s.until); s.overdue && s.until != unknown {
		s.latest = max(s.latest, s.until+max(int64(f.Took), noticedAfter))
	}
	if s.alone() && s.topic == "" && (s.overdue || s.working) {
		s.learnNames(v.Sentence)
	}
	return s
}

// noticedAfter is how long the simulator may take to tell that a step was left out, in ns.
const noticedAfter = 6e9

var partitionName = regexp.MustCompile(`([\w.-]+)-(\d+)\b`)

// learnNames is for violations of the whole cluster or of a node's work. The run loop and the nodes
// say only in words which partitions those are about.
func (s *subject) learnNames(sentence string) {
	for _, m := range partitionName.FindAllStringSubmatch(sentence, -1) {
		if n, err := strconv.ParseInt(m[2], 10, 32); err == nil {
			s.add(history.TopicPartition{Topic: m[1], Partition: int32(n)})
		}
	}
}

// alone reports whether it is about no partition, group or transaction.
func (s *subject) alone() bool { return len(s.partitions) == 0 && !s.coordinated() }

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
	if _, is := e.Body.(*history.Work); is {
		s.working = true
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
	case *history.AdminOp:
		if p.Object == history.AdminTransaction {
			s.txnID = cmp.Or(s.txnID, p.Name)
		}
		if p.Object == history.AdminTopic && len(p.Sets) > 0 {
			s.changes = append(s.changes, op)
		}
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
	case *history.EpochEndSeen:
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
