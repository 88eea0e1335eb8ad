package lineage

import (
	"cmp"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
)

// ClientRequests chooses the requests that explain a violation of a group or of transactions. The
// coordinators of other servers emit no events, so these requests may be all that there is.
type ClientRequests struct {
	Group     string                  // "": none
	partition *history.TopicPartition // nil: all
	txns      map[history.TxnID]bool  // that the evidence names
	commit    *history.Operation      // the last acknowledged one that began before the violation
}

// clientRequestsOf returns nil for a violation of anything else.
func clientRequestsOf(v *checkers.Violation, evidence []*history.Operation) *ClientRequests {
	k := &ClientRequests{Group: v.Facts.Group, txns: map[history.TxnID]bool{}}
	if v.Facts.Partition != nil {
		k.partition = &history.TopicPartition{Topic: v.Facts.Topic, Partition: *v.Facts.Partition}
	}
	for _, op := range evidence {
		k.txns[txnOf(op)] = true
	}
	delete(k.txns, history.TxnID{})
	if k.Group == "" && len(k.txns) == 0 && v.Facts.Transaction == nil {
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

// concerns reports whether an operation is of the group, and of no other partition.
func (k *ClientRequests) concerns(op *history.Operation) bool {
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		return p.Group == k.Group
	case *history.GroupRequestOp:
		return p.Group == k.Group
	case *history.AssignmentOp:
		return p.Group == k.Group
	case *history.DeliveryOp:
		return p.Group == k.Group && k.has(p.TopicPartition)
	case *history.OffsetCommitOp:
		return p.Group == k.Group && len(k.offsets(p.Offsets)) > 0
	case *history.OffsetFetchOp:
		return p.Group == k.Group && (op.Outcome != history.OK || len(k.offsets(p.Offsets)) > 0)
	}
	return false
}

func (k *ClientRequests) has(p history.TopicPartition) bool {
	return k.partition == nil || *k.partition == p
}

func (k *ClientRequests) offsets(all []history.GroupOffset) []history.GroupOffset {
	return slices.DeleteFunc(slices.Clone(all), func(o history.GroupOffset) bool { return !k.has(o.TopicPartition) })
}

// Narrowed leaves other partitions out of a commit or a fetch.
func (k *ClientRequests) Narrowed(op *history.Operation) *history.Operation {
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

// Take reports whether an operation is worth a step: it belongs to a transaction of the evidence,
// or it is a request of the group in the time shown. Take also remembers the last commit before the
// violation, however long ago that was.
func (k *ClientRequests) Take(op *history.Operation, shown state.Window, violated int64) bool {
	if k.InTransaction(op) {
		return true
	}
	if !k.concerns(op) {
		return false
	}
	_, isCommit := op.Payload().(*history.OffsetCommitOp)
	committedBefore := isCommit && op.Outcome == history.OK && op.Invoke < violated
	if committedBefore && (k.commit == nil || op.Invoke > k.commit.Invoke) {
		k.commit = op
	}
	return cmp.Or(op.Complete, op.Invoke) >= shown.From && op.Invoke <= shown.To
}

// InTransaction reports whether an operation belongs to a transaction that the evidence names.
func (k *ClientRequests) InTransaction(op *history.Operation) bool { return k.txns[txnOf(op)] }

// IsLastCommit reports whether an operation is the group's last commit before the violation.
func (k *ClientRequests) IsLastCommit(op *history.Operation) bool {
	return k.commit != nil && k.commit.ID == op.ID
}
