package core

import (
	"time"

	"soak/broker/internal/group"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
)

// What the simulator may look at between two steps. It must change none of it.

// Metadata is the applied state.
func (n *Node) Metadata() *meta.State { return n.state }

// RetentionCheck is how often the node is to check retention.
func (n *Node) RetentionCheck() time.Duration { return n.cfg.RetentionCheck }

// ReplicaState is what a node believes of one of its logs.
type ReplicaState struct {
	Start, End, HighWatermark, LastStable int64

	Epochs    batch.Epochs
	Producers *producers.Table // nil while a truncation is under way

	Leads       bool
	LeaderEpoch int32
}

// Replica is false if the node has none of the partition.
func (n *Node) Replica(id PartitionID) (ReplicaState, bool) {
	r := n.repl.parts.get(id)
	if r == nil {
		return ReplicaState{}, false
	}
	return ReplicaState{r.start, r.end, r.hw, r.lastStable(), r.epochs, r.producers, r.role == replicaLeader, r.state.LeaderEpoch}, true
}

// JournalEnd is where the log of a group's or a transactional id's coordinator ends, and the leader
// epoch of its last batch. The end is 0 unless this node serves as that coordinator.
func (n *Node) JournalEnd(topic, key string) (id PartitionID, end int64, epoch int32) {
	s, code := n.shardOf(topic, key)
	if code != errNone {
		return id, 0, -1
	}
	return s.r.id, s.r.end, s.r.epochs.Before(s.r.end)
}

// HeldOffset is an offset that a coordinator holds for a group.
type HeldOffset = group.Held

// HeldOffsets is false unless this node has loaded the group's log.
func (n *Node) HeldOffsets(id string) ([]HeldOffset, bool) {
	journal, _ := n.journalOf(GroupsTopic, id)
	r := n.repl.parts.get(journal)
	if r == nil || r.shard == nil || !r.shard.started {
		return nil, false
	}
	return r.shard.groups.Held(id), true
}
