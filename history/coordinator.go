package history

import (
	"cmp"
	"fmt"
	"strings"
)

// Journal is where a coordinator's log stood when it reported something.
type Journal struct {
	TopicPartition
	LeaderEpoch int32 `json:"leader_epoch"`
	End         int64 `json:"end"` // its log end, with what the change has appended
	Replicated  int64 `json:"replicated"`
}

// CoordinatorChange says that a node has loaded a coordinator's log, or has given the role up. What
// it loaded comes directly before: a GroupState or TxnState for each group or transactional id.
type CoordinatorChange struct {
	Journal
	Loaded    bool  `json:"loaded"`
	Start     int64 `json:"start"`      // of its log
	LastEpoch int32 `json:"last_epoch"` // leader epoch of the last batch, -1 if there is none
}

// Kind implements Body.
func (*CoordinatorChange) Kind() string { return "coordinator" }

// Words implements Detail.
func (c *CoordinatorChange) Words() string {
	switch {
	case !c.Loaded:
		return fmt.Sprintf("stops coordinating %s at offset %d, of which %d is replicated", c.TopicPartition, c.End, c.Replicated)
	case c.Start == c.End:
		return fmt.Sprintf("coordinates %s in leader epoch %d, and its log is empty", c.TopicPartition, c.LeaderEpoch)
	}
	return fmt.Sprintf("coordinates %s in leader epoch %d, and has loaded offsets %d to %d", c.TopicPartition, c.LeaderEpoch, c.Start, c.End-1)
}

// CoordinatedPhase is the state of a group or of a transactional id, as Kafka names it.
type CoordinatedPhase string

// The phases. Empty and Dead are of both.
const (
	PhaseEmpty          CoordinatedPhase = "Empty"
	PhasePreparing      CoordinatedPhase = "PreparingRebalance"
	PhaseCompleting     CoordinatedPhase = "CompletingRebalance"
	PhaseStable         CoordinatedPhase = "Stable"
	PhaseOngoing        CoordinatedPhase = "Ongoing"
	PhasePrepareCommit  CoordinatedPhase = "PrepareCommit"
	PhasePrepareAbort   CoordinatedPhase = "PrepareAbort"
	PhaseCompleteCommit CoordinatedPhase = "CompleteCommit"
	PhaseCompleteAbort  CoordinatedPhase = "CompleteAbort"
	PhaseDead           CoordinatedPhase = "Dead"
)

// CoordinatorCause is why a coordinator changed or reported something.
type CoordinatorCause string

// The causes.
const (
	CauseLoaded           CoordinatorCause = "loaded"
	CauseJoined           CoordinatorCause = "joined"
	CauseRejoined         CoordinatorCause = "rejoined"
	CauseReplaced         CoordinatorCause = "replaced" // a static member or a producer, by its successor
	CauseLeft             CoordinatorCause = "left"
	CauseSessionTimeout   CoordinatorCause = "session_timeout"
	CauseRebalanceTimeout CoordinatorCause = "rebalance_timeout" // it did not join again
	CauseSyncTimeout      CoordinatorCause = "sync_timeout"      // it did not ask for its assignment
	CauseFirstJoinTimeout CoordinatorCause = "first_join_timeout"
	CauseTxnTimeout       CoordinatorCause = "transaction_timeout"
)

var causeWords = map[CoordinatorCause]string{
	CauseJoined: "has joined", CauseRejoined: "has joined again", CauseReplaced: "has replaced another", CauseLeft: "has left",
	CauseSessionTimeout: "let its session expire", CauseRebalanceTimeout: "did not join in time",
	CauseSyncTimeout: "did not ask for its assignment in time", CauseFirstJoinTimeout: "got no first generation in time",
}

// GroupChange is a group's transition.
type GroupChange struct {
	Journal
	Group      string           `json:"group"`
	From       CoordinatedPhase `json:"from"`
	To         CoordinatedPhase `json:"to"`
	Generation int32            `json:"generation"`
	Timeout    int64            `json:"timeout,omitempty"` // the longest rebalance timeout of its members
	// Member has begun a rebalance, by Cause.
	Member string           `json:"member,omitempty"`
	Cause  CoordinatorCause `json:"cause,omitempty"`
}

// Kind implements Body.
func (*GroupChange) Kind() string { return "group_change" }

// Words implements Detail.
func (g *GroupChange) Words() string {
	words := fmt.Sprintf("moves group %s from %s to %s in generation %d", g.Group, g.From, g.To, g.Generation)
	if g.Member != "" {
		words += fmt.Sprintf(", because member %s %s", g.Member, cmp.Or(causeWords[g.Cause], string(g.Cause)))
	}
	return words
}

// CoordinatedMember is a group's member, as its coordinator has it.
type CoordinatedMember struct {
	ID         string `json:"id"`
	Instance   string `json:"instance,omitempty"` // of a static member
	Session    int64  `json:"session"`
	Rebalance  int64  `json:"rebalance"`
	Assignment uint32 `json:"assignment,omitempty"` // checksum
	Silent     int64  `json:"silent,omitempty"`     // since its last sign of life; 0 while it waits for a response
}

// MemberRemoval says that a coordinator has taken a member out of its group.
type MemberRemoval struct {
	Journal
	Group      string            `json:"group"`
	Generation int32             `json:"generation"`
	Member     CoordinatedMember `json:"member"`
	Cause      CoordinatorCause  `json:"cause"`
}

// Kind implements Body.
func (*MemberRemoval) Kind() string { return "member_removal" }

// Words implements Detail.
func (r *MemberRemoval) Words() string {
	words := fmt.Sprintf("removes member %s from group %s in generation %d: it %s", r.Member.ID, r.Group, r.Generation, cmp.Or(causeWords[r.Cause], string(r.Cause)))
	if r.Cause == CauseSessionTimeout {
		words += fmt.Sprintf(" (silent for %s, session timeout %s)", millis(r.Member.Silent), millis(r.Member.Session))
	}
	return words
}

// GroupState is all that a coordinator must keep of a group: as it was loaded, or after a request
// or timer has changed it. Only simulated nodes report a change of nothing but offsets.
type GroupState struct {
	Journal
	Group      string              `json:"group"`
	Loaded     bool                `json:"loaded,omitempty"`
	Phase      CoordinatedPhase    `json:"phase"`
	Generation int32               `json:"generation"`
	Protocol   string              `json:"protocol,omitempty"`
	Leader     string              `json:"leader,omitempty"`
	Members    []CoordinatedMember `json:"members,omitempty"`  // that are in a generation
	Offsets    int                 `json:"offsets,omitempty"`  // how many are committed
	Pending    int                 `json:"pending,omitempty"`  // and how many are of open transactions
	Checksum   uint32              `json:"checksum,omitempty"` // of both
}

// Kind implements Body.
func (*GroupState) Kind() string { return "group_state" }

// Words implements Detail.
func (g *GroupState) Words() string {
	verb := "has"
	if g.Loaded {
		verb = "loads"
	}
	ids := make([]string, len(g.Members))
	for i, m := range g.Members {
		ids[i] = m.ID
	}
	return fmt.Sprintf("%s group %s as %s in generation %d, with %d committed and %d pending offsets; members: %s",
		verb, g.Group, g.Phase, g.Generation, g.Offsets, g.Pending, cmp.Or(strings.Join(ids, ", "), "none"))
}

// TxnState is a transactional id as it was loaded, or after a change.
type TxnState struct {
	Journal
	ID            string           `json:"id"`
	Phase         CoordinatedPhase `json:"phase"`
	Cause         CoordinatorCause `json:"cause,omitempty"` // CauseLoaded, CauseTxnTimeout, CauseReplaced; else its producer's request
	ProducerID    int64            `json:"producer_id"`
	ProducerEpoch int16            `json:"producer_epoch"`
	PreviousEpoch int16            `json:"previous_epoch"` // that may still repeat a request; -1: none
	Number        int32            `json:"number"`         // of the producer id's last transaction
	Timeout       int64            `json:"timeout"`
	Began         int64            `json:"began,omitempty"` // by the clock of the coordinator of then
	// Partitions are those of the transaction. One of a deleted topic has no name.
	Partitions []TopicPartition `json:"partitions,omitempty"`
}

// Kind implements Body.
func (*TxnState) Kind() string { return "txn_state" }

// Words implements Detail.
func (t *TxnState) Words() string {
	words := fmt.Sprintf("transactional id %s as %s (producer id %d, epoch %d", t.ID, t.Phase, t.ProducerID, t.ProducerEpoch)
	for i, p := range t.Partitions {
		if i == 0 {
			words += "; partitions"
		}
		words += " " + p.String()
	}
	switch words += ")"; t.Cause {
	case CauseLoaded:
		return "loads " + words
	case CauseTxnTimeout:
		words += fmt.Sprintf(", because its timeout of %s has passed", millis(t.Timeout))
	case CauseReplaced:
		words += ", because a producer has initialised the id anew"
	}
	return "stores " + words
}
