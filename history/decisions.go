package history

import (
	"fmt"
	"time"
)

// Detail is an event that says why or with which state something happened. Nothing in a run
// depends on one, so the hash of a simulation leaves them out. Durations in them are in ns.
type Detail interface {
	Body
	// Words say what happened, without the node that reports it.
	Words() string
}

// details are all kinds of Detail.
func details() []Body {
	return []Body{
		&ISRRequest{}, &ISRRefusal{}, &Compaction{}, &Truncation{}, &Work{}, &CoordinatorChange{}, &GroupChange{}, &MemberRemoval{}, &GroupState{}, &TxnState{},
		&CopiesSeen{}, &ReplicaSeen{}, &RaftSeen{}, &SegmentSeen{}, &FetchSeen{}, &EpochEndSeen{}, &StepSeen{},
		&DiskFaultSeen{}, &DiskCallSeen{}, &MajorityLostSeen{},
	}
}

// ISRRequest is a leader's request that one replica join or leave the ISR, with what it decided by.
// An Apply with the cause "alter_partition" follows if the controller agrees.
type ISRRequest struct {
	TopicPartition
	LeaderEpoch    int32 `json:"leader_epoch"`
	PartitionEpoch int32 `json:"partition_epoch"` // that is to be changed
	Replica        int32 `json:"replica"`
	Joins          bool  `json:"joins"`
	ReplicaEnd     int64 `json:"replica_end"`      // as its last fetch told; -1: it has not fetched
	Behind         int64 `json:"behind,omitempty"` // of one that leaves: since it last had everything
	HighWatermark  int64 `json:"high_watermark"`
	LogEnd         int64 `json:"log_end"`
	EpochStart     int64 `json:"epoch_start"` // offset at which the leader epoch began
}

// Kind implements Body.
func (*ISRRequest) Kind() string { return "isr_request" }

// Words implements Detail.
func (r *ISRRequest) Words() string {
	if r.Joins {
		return fmt.Sprintf("asks that n%d join the ISR of %s at offset %d (high watermark %d; leader epoch %d began at offset %d)",
			r.Replica, r.TopicPartition, r.ReplicaEnd, r.HighWatermark, r.LeaderEpoch, r.EpochStart)
	}
	where := fmt.Sprintf("it is at offset %d of %d", r.ReplicaEnd, r.LogEnd)
	if r.ReplicaEnd < 0 {
		where = "it has not fetched"
	}
	return fmt.Sprintf("asks that n%d leave the ISR of %s: %s, and has been behind for %s", r.Replica, r.TopicPartition, where, millis(r.Behind))
}

// ISRRefusal says that a leader's ISRRequest has failed. One that fails again and again is reported
// once a second.
type ISRRefusal struct {
	TopicPartition
	Code int16 `json:"code"` // Kafka's error code
}

// Kind implements Body.
func (*ISRRefusal) Kind() string { return "isr_refusal" }

// Words implements Detail.
func (r *ISRRefusal) Words() string {
	return fmt.Sprintf("gets error %d for its request to change the ISR of %s", r.Code, r.TopicPartition)
}

// Compaction is a pass of compaction that has removed something from a replica's log.
type Compaction struct {
	TopicPartition
	Below      int64   `json:"below"`      // nothing changed from this offset on
	Everywhere int64   `json:"everywhere"` // up to where the node believed that every replica has the log
	Replaced   int     `json:"replaced,omitempty"`
	Tombstones int     `json:"tombstones,omitempty"`
	Aborted    int     `json:"aborted,omitempty"`
	Markers    int     `json:"markers,omitempty"`
	Offsets    []int64 `json:"offsets,omitempty"` // the first that were removed; of an aborted batch its first
}

// Kind implements Body.
func (*Compaction) Kind() string { return "compaction" }

// Words implements Detail.
func (c *Compaction) Words() string {
	return fmt.Sprintf("compacts %s below offset %d, and removes records: %d replaced, %d tombstones, %d aborted, %d markers (it takes all replicas to have reached offset %d)",
		c.TopicPartition, c.Below, c.Replaced, c.Tombstones, c.Aborted, c.Markers, c.Everywhere)
}

// Truncation is a follower's decision to cut its log, with its state before that.
type Truncation struct {
	TopicPartition
	Leader        int32 `json:"leader"`
	LeaderEpoch   int32 `json:"leader_epoch"`
	To            int64 `json:"to"`
	CutEpoch      int32 `json:"cut_epoch"` // leader epoch of the first record that goes
	HighWatermark int64 `json:"high_watermark"`
	LogEnd        int64 `json:"log_end"`
}

// Kind implements Body.
func (*Truncation) Kind() string { return "truncation" }

// Words implements Detail.
func (t *Truncation) Words() string {
	return fmt.Sprintf("cuts offsets %d to %d of %s, written in leader epoch %d, to follow n%d in epoch %d (its high watermark was %d)",
		t.To, t.LogEnd-1, t.TopicPartition, t.CutEpoch, t.Leader, t.LeaderEpoch, t.HighWatermark)
}

// Work is what a node took in and did since its last such event, a second ago. Its times count only
// while the node ran.
type Work struct {
	Span     int64 `json:"span"`
	Replicas int   `json:"replicas"` // that it has

	Requests int64 `json:"requests"` // of clients
	Received int64 `json:"received"` // messages of other nodes

	IdleSteps int64 `json:"idle_steps"` // steps for which there was no input but the time
	Sent      int64 `json:"sent"`       // messages to other nodes
	DiskOps   int64 `json:"disk_ops"`

	// Retried is the request of its own that it made most often without a change.
	Retried Retry `json:"retried,omitzero"`
	// Waiting is the longest wait of each type of request that has waited for more than a second
	// beyond its own timeout. Its client may be gone.
	Waiting []Wait `json:"waiting,omitempty"`
}

// Retry is one request that a node made again and again.
type Retry struct {
	What  string `json:"what"` // "AlterPartition for orders-0"
	Times int64  `json:"times"`
}

// Wait is a client's request that has no response yet.
type Wait struct {
	Request string `json:"request"`           // "Produce"
	Op      string `json:"op,omitempty"`      // id of the operation, if the request carried one
	Timeout int64  `json:"timeout,omitempty"` // that it named
	Waited  int64  `json:"waited"`
}

// Kind implements Body.
func (*Work) Kind() string { return "work" }

// Words implements Detail.
func (w *Work) Words() string {
	words := fmt.Sprintf("in %s, took %d requests and %d messages; made %d idle steps, %d messages and %d disk operations",
		millis(w.Span), w.Requests, w.Received, w.IdleSteps, w.Sent, w.DiskOps)
	if w.Retried.Times > 1 {
		words += fmt.Sprintf("; tried %s %d times", w.Retried.What, w.Retried.Times)
	}
	for _, x := range w.Waiting {
		words += fmt.Sprintf("; a %s has waited for %s", x.Request, millis(x.Waited))
	}
	return words
}

func millis(nanos int64) time.Duration { return time.Duration(nanos).Round(time.Millisecond) }
