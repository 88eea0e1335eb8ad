package report

import (
	"cmp"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
)

// coordinatedStory is what the story of a group or of transactions is about. Coordinators emit no
// events, so it is told by the requests of clients.
type coordinatedStory struct {
	group     string                  // "": none
	partition *history.TopicPartition // nil: all
	txns      map[history.TxnID]bool  // that the evidence names
	commit    *history.Operation      // the last acknowledged one that began before the violation
}

// newCoordinatedStory returns nil for a violation of anything else.
func newCoordinatedStory(v *checkers.Violation, evidence []*history.Operation) *coordinatedStory {
	k := &coordinatedStory{group: v.Facts.Group, txns: map[history.TxnID]bool{}}
	if v.Facts.Partition != nil {
		k.partition = &history.TopicPartition{Topic: v.Facts.Topic, Partition: *v.Facts.Partition}
	}
	for _, op := range evidence {
		k.txns[txnOf(op)] = true
	}
	delete(k.txns, history.TxnID{})
	if k.group == "" && len(k.txns) == 0 && v.Facts.Transaction == nil {
		return nil
	}
	return k
}

// txnOf is the transaction that an operation belongs to; zero if none.
func txnOf(op *history.Operation) history.TxnID {
	switch p := op.Payload().(type) {
	case *history.TransactionOp:
		return p.Txn
	case *history.TxnRequestOp:
		return p.Txn
	case *history.OffsetCommitOp:
		return p.Txn
	}
	return history.TxnID{}
}

// concerns reports whether an operation is of the story's group, and of no other partition.
func (k *coordinatedStory) concerns(op *history.Operation) bool {
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		return p.Group == k.group
	case *history.GroupRequestOp:
		return p.Group == k.group
	case *history.AssignmentOp:
		return p.Group == k.group
	case *history.DeliveryOp:
		return p.Group == k.group && k.has(p.TopicPartition)
	case *history.OffsetCommitOp:
		return p.Group == k.group && len(k.offsets(p.Offsets)) > 0
	case *history.OffsetFetchOp:
		return p.Group == k.group && (op.Outcome != history.OK || len(k.offsets(p.Offsets)) > 0)
	}
	return false
}

func (k *coordinatedStory) has(p history.TopicPartition) bool {
	return k.partition == nil || *k.partition == p
}

func (k *coordinatedStory) offsets(all []history.GroupOffset) []history.GroupOffset {
	return slices.DeleteFunc(slices.Clone(all), func(o history.GroupOffset) bool { return !k.has(o.TopicPartition) })
}

// narrowed leaves other partitions out of a commit or a fetch.
func (k *coordinatedStory) narrowed(op *history.Operation) *history.Operation {
	narrow := *op
	switch p := op.Payload().(type) {
	case *history.OffsetCommitOp:
		if c := *p; len(k.offsets(p.Offsets)) > 0 {
			c.Offsets = k.offsets(p.Offsets)
			narrow.Tagged = history.Tag(&c)
		}
	case *history.OffsetFetchOp:
		if f := *p; len(k.offsets(p.Offsets)) > 0 {
			f.Offsets = k.offsets(p.Offsets)
			narrow.Tagged = history.Tag(&f)
		}
	}
	return &narrow
}

// takesCoordinated reports whether an operation that the violation does not name belongs to the
// story. It remembers the last commit, however long before that was.
func (s *story) takesCoordinated(op *history.Operation) bool {
	k := s.coordinated
	if k.txns[txnOf(op)] {
		return true
	}
	if !k.concerns(op) {
		return false
	}
	_, commits := op.Payload().(*history.OffsetCommitOp)
	if commits && op.Outcome == history.OK && op.Invoke < s.at() && (k.commit == nil || op.Invoke > k.commit.Invoke) {
		k.commit = op
	}
	return cmp.Or(op.Complete, op.Invoke) >= s.from && op.Invoke <= s.to
}

// rankOf ranks an operation that the verdict does not rest on.
func (k *coordinatedStory) rankOf(op *history.Operation) rank {
	if k.commit != nil && k.commit.ID == op.ID {
		return essential
	}
	if k.txns[txnOf(op)] {
		return important
	}
	switch op.Payload().(type) {
	case *history.DeliveryOp, *history.OffsetFetchOp, *history.GroupRequestOp:
		return frequent
	}
	return ordinary
}

// ofTransaction reports whether the story is that of one transaction. Its evidence then holds all
// that it tells of clients, and each read is cut down to the records concerned.
func (s *story) ofTransaction() bool { return s.V.Facts.Transaction != nil }

// ofCoordinators reports whether a partition is one of a coordinator's log.
func ofCoordinators(partition string) bool {
	return strings.HasPrefix(partition, "__consumer_offsets-") || strings.HasPrefix(partition, "__transaction_state-")
}

// starting reports whether the cluster was not ready yet at an instant.
func (c *collected) starting(at int64) bool { return at <= c.Run.Phase("start").End }

// coordinatedLog keeps the lines about the story's partitions, those of nodes that become
// coordinators, those that name the group, and warnings.
func (s *story) coordinatedLog(l logLine) bool {
	if s.c.starting(l.At) && !s.c.starting(s.at()) {
		return false
	}
	if l.about != "" {
		return s.keys[l.about] || ofCoordinators(l.about) && l.leads
	}
	return l.Bad || l.event == "bug" || l.event == "started" || s.namesGroup(l.Text)
}

func (s *story) namesGroup(text string) bool {
	return s.coordinated != nil && s.coordinated.group != "" && hasWord(text, s.coordinated.group)
}
