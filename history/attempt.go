package history

import (
	"errors"
	"fmt"
	"strings"
)

// Request is a type of request, by its name in Kafka's protocol.
type Request string

// The requests whose attempts are recorded, or that a fault can hit.
const (
	RequestProduce         Request = "Produce"
	RequestFetch           Request = "Fetch"
	RequestFindCoordinator Request = "FindCoordinator"
	RequestJoinGroup       Request = "JoinGroup"
	RequestSyncGroup       Request = "SyncGroup"
	RequestHeartbeat       Request = "Heartbeat"
	RequestLeaveGroup      Request = "LeaveGroup"
	RequestGroupHeartbeat  Request = "ConsumerGroupHeartbeat" // KIP-848
	RequestOffsetCommit    Request = "OffsetCommit"
	RequestOffsetFetch     Request = "OffsetFetch"
	RequestInitProducerID  Request = "InitProducerId"
	RequestAddPartitions   Request = "AddPartitionsToTxn"
	RequestAddOffsets      Request = "AddOffsetsToTxn"
	RequestTxnOffsetCommit Request = "TxnOffsetCommit"
	RequestEndTxn          Request = "EndTxn"
)

// EachRequest has a fault hit every type of request but those that open a connection.
const EachRequest Request = "each"

// Requests lists the single types.
func Requests() []Request {
	return []Request{
		RequestProduce, RequestFetch, RequestFindCoordinator, RequestJoinGroup, RequestSyncGroup, RequestHeartbeat,
		RequestLeaveGroup, RequestGroupHeartbeat, RequestOffsetCommit, RequestOffsetFetch, RequestInitProducerID,
		RequestAddPartitions, RequestAddOffsets, RequestTxnOffsetCommit, RequestEndTxn,
	}
}

// Fate is what a fault of requests did to one of them.
type Fate string

// The fates that break the client's connection. A request that no fault hit has "".
const (
	FateLate          Fate = "late"           // it reached the broker after the client had given it up
	FateDropped       Fate = "dropped"        // it never reached the broker
	FateAnswerDropped Fate = "answer-dropped" // the broker answered, and the client never knew
)

// The fates that keep the connection open. Only nodes and a user's own clients meet them, so no
// attempt has one.
const (
	FateDelayed       Fate = "delayed"        // it waited on its way to the broker
	FateAnswerDelayed Fate = "answer-delayed" // the broker answered, and the answer waited
)

// Attempt is one request on the wire. A client's retry is another attempt.
//
// Its Operation has the broker as Node, -1 if that is not known. Invoke is when the client wrote
// the request. Complete is when the broker's answer came or the connection ended. The outcome is
// the broker's, also if a fault kept it from the client: ok, failed if the request surely had no
// effect, else unknown. An unknown attempt may take effect at any later time.
//
// Attempts are recorded when they complete, so one may stand behind others that saw its effect.
type Attempt struct {
	Request   Request `json:"request"`
	Version   int16   `json:"version"`
	Code      int16   `json:"code,omitempty"` // the first error code of the answer
	Fate      Fate    `json:"fate,omitempty"`
	Delivered int64   `json:"delivered,omitempty"` // when a late request was sent on, Unix ns
}

// Attempted returns the attempt, for the payloads that embed one.
func (a *Attempt) Attempted() *Attempt { return a }

// Attempt returns the request that the operation records, nil if it records something else.
func (op *Operation) Attempt() *Attempt {
	if a, ok := op.Payload().(interface{ Attempted() *Attempt }); ok {
		return a.Attempted()
	}
	return nil
}

// Class implements Payload. Rebalances and fencing make attempts fail in a healthy cluster.
func (*Attempt) Class(*Operation) string { return "" }

// Validate implements Payload.
func (a *Attempt) Validate() error {
	if a.Request == "" {
		return errors.New("an attempt names no request")
	}
	return nil
}

// words begins a description: "EndTxn v4 to n2".
func (a *Attempt) words(op *Operation) string {
	text := fmt.Sprintf("%s v%d", a.Request, a.Version)
	if op.Node >= 0 {
		text += fmt.Sprintf(" to n%d", op.Node)
	}
	switch a.Fate {
	case FateLate:
		text += fmt.Sprintf(", delivered %.3f s late", float64(a.Delivered-op.Invoke)/1e9)
	case FateDropped:
		text += ", dropped"
	case FateAnswerDropped:
		text += ", its answer dropped"
	}
	return text
}

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
}

// String is "orders-3".
func (p TopicPartition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// PartitionOffset is a position in a partition.
type PartitionOffset struct {
	TopicPartition
	Offset int64 `json:"offset"`
}

// String is "orders-3 at 17".
func (p PartitionOffset) String() string { return fmt.Sprintf("%s at %d", p.TopicPartition, p.Offset) }

// maxWorded bounds the items that a description names.
const maxWorded = 6

// worded joins the first items, and counts the others.
func worded[T fmt.Stringer](items []T) string {
	if len(items) == 0 {
		return "nothing"
	}
	var parts []string
	for _, item := range items[:min(len(items), maxWorded)] {
		parts = append(parts, item.String())
	}
	if len(items) > maxWorded {
		parts = append(parts, fmt.Sprintf("and %d more", len(items)-maxWorded))
	}
	return strings.Join(parts, ", ")
}

// Coordinator is a role that a broker has for a group or a transactional id.
type Coordinator string

// The coordinators. These are also the names of faults' targets.
const (
	GroupCoordinator       Coordinator = "group-coordinator"
	TransactionCoordinator Coordinator = "transaction-coordinator"
	ShareCoordinator       Coordinator = "share-coordinator" // of a share group's first partition
)

// Coordinated reports whether the operation proves that its Node was the coordinator of a group or
// transactional id. Only writes do: a deposed coordinator still answers heartbeats and fetches.
func (op *Operation) Coordinated() (role Coordinator, of string, ok bool) {
	if op.Tagged == nil || op.Outcome != OK || op.Node < 0 {
		return "", "", false
	}
	switch p := op.Tagged.Payload.(type) {
	case *OffsetCommitOp:
		return GroupCoordinator, p.Group, true
	case *TxnRequestOp:
		return TransactionCoordinator, p.TransactionalID, p.Request == RequestEndTxn || p.Request == RequestInitProducerID
	case *ShareStepOp:
		return ShareCoordinator, p.Group, p.Step == ShareLocated
	}
	return "", "", false
}
