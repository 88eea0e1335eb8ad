package history

import (
	"fmt"
	"slices"
	"strings"
)

// The simulator sees every disk operation and every message. These events are what it makes of
// them: they do not rest on what a node says of itself.

// EpochStart is the offset of a leader epoch's first record in a log.
type EpochStart struct {
	Epoch int32 `json:"epoch"`
	Start int64 `json:"start"`
}

// Commitment is a node's statement that a log is committed up to an offset.
type Commitment struct {
	End   int64  `json:"end"`
	Epoch int32  `json:"epoch"` // leader epoch of the record before End, -1 if it is not known
	By    int32  `json:"by"`
	In    string `json:"in"` // the response that said so: "Produce", "Fetch", "OffsetCommit"
}

// Copy is a replica's log on its disk.
type Copy struct {
	Of     int32        `json:"of"`
	Stored int64        `json:"stored"` // its end, as far as it is as durable as the run's contract asks
	End    int64        `json:"end"`
	Epochs []EpochStart `json:"epochs,omitempty"` // the last few. The first may have begun earlier
	// Damage is the kind of fault that may have cost it records since it last served.
	Damage string `json:"damage,omitempty"`
	// Unregistered: it has started since that fault, and the controller may not know yet.
	Unregistered bool `json:"unregistered,omitempty"`
}

// CopiesSeen are the logs of a partition's replicas at one instant. The simulator writes it when
// the leader or the ISR changes, when a log is truncated, recovered or gets a new epoch, and when
// other members of the ISR than before hold what is committed.
type CopiesSeen struct {
	TopicPartition
	Cause       string     `json:"cause"` // "n2 joined the ISR"
	Leader      int32      `json:"leader"`
	LeaderEpoch int32      `json:"leader_epoch"`
	ISR         []int32    `json:"isr,omitempty"`
	Committed   Commitment `json:"committed,omitzero"`
	Copies      []Copy     `json:"copies,omitempty"`
}

// Kind implements Body.
func (*CopiesSeen) Kind() string { return "copies_seen" }

// Words implements Detail.
func (c *CopiesSeen) Words() string {
	ends := make([]string, len(c.Copies))
	for i, x := range c.Copies {
		ends[i] = fmt.Sprintf("n%d %d", x.Of, x.Stored)
	}
	return fmt.Sprintf("%s: %s. It is committed up to offset %d, its ISR is %v, and the stored logs end at %s",
		c.TopicPartition, c.Cause, c.Committed.End, c.ISR, strings.Join(ends, ", "))
}

// ProducerState is what a log says of one idempotent producer.
type ProducerState struct {
	ID           int64 `json:"id"`
	Epoch        int16 `json:"epoch"`         // -1: it is not known
	LastSequence int32 `json:"last_sequence"` // -1: it has no batch in this epoch
	Remembered   int   `json:"remembered"`    // of its last five batches, those that count as duplicates
	OpenAt       int64 `json:"open_at"`       // where its open transaction begins, -1 if there is none
}

// LogState is what follows from the batches of a log.
type LogState struct {
	End        int64           `json:"end"`
	LastStable int64           `json:"last_stable"`
	Aborted    int             `json:"aborted"` // transactions
	Epochs     []EpochStart    `json:"epochs,omitempty"`
	Producers  []ProducerState `json:"producers,omitempty"` // a few; first those that differ
}

// ReplicaSeen puts what a node believes of a replica beside what its log holds. The simulator looks
// whenever the node reports the replica, and writes it at a change of role or if the two differ.
type ReplicaSeen struct {
	Of int32 `json:"of"`
	TopicPartition
	Cause         string   `json:"cause"` // of the node's Partition event
	LeaderEpoch   int32    `json:"leader_epoch"`
	HighWatermark int64    `json:"high_watermark"`
	Believed      LogState `json:"believed"`
	Logged        LogState `json:"logged"`
}

// Kind implements Body.
func (*ReplicaSeen) Kind() string { return "replica_seen" }

// Words implements Detail. They tell the first difference, if there is one.
func (r *ReplicaSeen) Words() string {
	has, is := &r.Believed, &r.Logged
	differs := func(what string, believed, logged any) string {
		return fmt.Sprintf("n%d holds in memory for %s %s %v. By its log: %v", r.Of, r.TopicPartition, what, believed, logged)
	}
	switch {
	case has.End != is.End:
		return differs("the log end", has.End, is.End)
	case !slices.Equal(has.Epochs, is.Epochs):
		return differs("the leader epochs", epochStarts(has.Epochs), epochStarts(is.Epochs))
	}
	for i, p := range is.Producers[:min(len(is.Producers), len(has.Producers))] {
		if has.Producers[i] != p {
			return differs(fmt.Sprintf("producer %d as", p.ID), has.Producers[i].words(), p.words())
		}
	}
	switch {
	case has.LastStable != is.LastStable:
		return differs("the last stable offset", has.LastStable, is.LastStable)
	case has.Aborted != is.Aborted:
		return differs("a count of aborted transactions of", has.Aborted, is.Aborted)
	}
	return fmt.Sprintf("n%d has %s up to offset %d, stable up to %d, as its log has", r.Of, r.TopicPartition, is.End, is.LastStable)
}

func epochStarts(epochs []EpochStart) string {
	parts := make([]string, len(epochs))
	for i, e := range epochs {
		parts[i] = fmt.Sprintf("%d from offset %d", e.Epoch, e.Start)
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

func (p ProducerState) words() string {
	if p.Epoch < 0 {
		return "unknown"
	}
	text := fmt.Sprintf("epoch %d, last sequence %d, %d batches remembered", p.Epoch, p.LastSequence, p.Remembered)
	if p.OpenAt >= 0 {
		text += fmt.Sprintf(", a transaction open since offset %d", p.OpenAt)
	}
	return text
}

// SegmentSeen is the first segment of a leader's log, on a disk that has no deletion under way. The
// simulator writes it once a second while the topic's retention lets the segment go.
type SegmentSeen struct {
	Of   int32  `json:"of"`
	Boot uint64 `json:"of_boot"`
	TopicPartition
	LeaderEpoch int32 `json:"leader_epoch"`
	Clock       int64 `json:"clock"` // the node's, Unix ns
	Every       int64 `json:"every"` // ns between two of its checks of retention

	Base   int64  `json:"base"`
	End    int64  `json:"end"`    // not above the high watermark
	Config string `json:"config"` // that lets it go: "retention.ms=2000"
}

// Kind implements Body.
func (*SegmentSeen) Kind() string { return "segment_seen" }

// Words implements Detail.
func (s *SegmentSeen) Words() string {
	return fmt.Sprintf("the leader n%d still has offsets %d to %d of %s, a segment that %s lets go", s.Of, s.Base, s.End-1, s.TopicPartition, s.Config)
}

// FetchSeen is a follower that got records in time for its latest fetch, and changed nothing in its
// log. The simulator writes it from the second such response in a row on.
type FetchSeen struct {
	Of   int32  `json:"of"`
	Boot uint64 `json:"of_boot"`
	TopicPartition
	Leader      int32 `json:"leader"`
	LeaderEpoch int32 `json:"leader_epoch"`
	First       int64 `json:"first"` // the offset at which the response's first batch begins
	Start       int64 `json:"start"` // of the follower's log
	End         int64 `json:"end"`
}

// Kind implements Body.
func (*FetchSeen) Kind() string { return "fetch_seen" }

// Words implements Detail.
func (f *FetchSeen) Words() string {
	return fmt.Sprintf("n%d gets %s from offset %d on from n%d, and stores nothing: its log starts at %d and ends at %d",
		f.Of, f.TopicPartition, f.First, f.Leader, f.Start, f.End)
}

// EpochEndSeen puts a leader's response to OffsetForLeaderEpoch beside its log. The simulator
// writes it for each partition without an error.
type EpochEndSeen struct {
	Of int32 `json:"of"`
	TopicPartition
	LeaderEpoch int32 `json:"leader_epoch"` // in which the node leads
	Asked       int32 `json:"asked"`
	Epoch       int32 `json:"epoch"`  // in the response
	Offset      int64 `json:"offset"` // in the response

	Start     int64 `json:"start"`
	EndBefore int64 `json:"end_before"` // when the request came
	End       int64 `json:"end"`
	// Epochs are the last with records up to Asked, and the first after it.
	Epochs []EpochStart `json:"epochs,omitempty"`
	// Changed: the node's role, leader epoch or log start changed between request and response.
	Changed bool `json:"changed,omitempty"`
}

// Kind implements Body.
func (*EpochEndSeen) Kind() string { return "epoch_end_seen" }

// Words implements Detail.
func (s *EpochEndSeen) Words() string {
	return fmt.Sprintf("n%d is asked where leader epoch %d of %s ends, and gives epoch %d and offset %d; its log has the epochs %s there, and ends at %d",
		s.Of, s.Asked, s.TopicPartition, s.Epoch, s.Offset, epochStarts(s.Epochs), s.End)
}

// RaftState is what a node must not forget of raft.
type RaftState struct {
	Term uint64 `json:"term"`
	Vote int32  `json:"vote"` // 0: none
	Last uint64 `json:"last"` // index of its last entry
}

// RaftAct is how a node shows its RaftState.
type RaftAct string

// The acts.
const (
	RaftVoted     RaftAct = "voted"     // it sent a vote, or asked for votes
	RaftAppended  RaftAct = "appended"  // it acknowledged entries
	RaftRecovered RaftAct = "recovered" // it read its disk at a start
)

// RaftSeen puts what a node shows of raft beside what it has synced. The simulator writes it for
// each vote and each start, for the first acknowledgement of a term, and for the first that is
// ahead of the disk.
type RaftSeen struct {
	Of     int32     `json:"of"`
	Act    RaftAct   `json:"act"`
	Shown  RaftState `json:"shown"`
	Synced RaftState `json:"synced"`
}

// Kind implements Body.
func (*RaftSeen) Kind() string { return "raft_seen" }

// Words implements Detail.
func (r *RaftSeen) Words() string {
	did := fmt.Sprintf("starts with raft term %d, a vote for node %d and entries up to %d", r.Shown.Term, r.Shown.Vote, r.Shown.Last)
	switch r.Act {
	case RaftVoted:
		did = fmt.Sprintf("votes for n%d in raft term %d", r.Shown.Vote, r.Shown.Term)
	case RaftAppended:
		did = fmt.Sprintf("acknowledges raft entry %d in term %d", r.Shown.Last, r.Shown.Term)
	}
	return fmt.Sprintf("n%d %s; it had synced term %d, a vote for node %d and entries up to %d", r.Of, did, r.Synced.Term, r.Synced.Vote, r.Synced.Last)
}
