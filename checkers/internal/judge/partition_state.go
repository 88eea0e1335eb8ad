package judge

import (
	"slices"

	"soak/history"
	"soak/internal/kafka/state"
)

// Values in the nodes' events.
const (
	CreateTopicCommand  = "create_topic"
	NoPartitionLeader   = -1
	PartitionRoleLeader = "leader"
)

// Change is a partition's state with the event of the entry that made it.
type Change struct {
	By *history.Event
	*history.PartitionChange
}

// ISRAt is a state of a partition. Its Time is the earliest at which a node had applied it, so no
// event that follows from it is earlier.
type ISRAt = state.Partition

// IsCoordinatorLog reports whether a topic is the log of a coordinator.
func IsCoordinatorLog(topic string) bool {
	return topic == OffsetsLog || topic == TransactionsLog || topic == SharesLog
}

// IsRecord reports whether the run writes records to a partition.
func (s *Shared) IsRecord(p Partition) bool {
	t := s.Topic(p.Topic)
	return t != nil && p.Partition < t.Partitions
}

// Except lists the nodes of all that are not in some.
func Except(all, some []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(all), func(id int32) bool { return slices.Contains(some, id) })
}

// GoalOf are the replicas that a partition has once its move is over.
func GoalOf(c *history.PartitionChange) []int32 { return Except(c.Replicas, c.Removing) }

// HandsOver reports whether a change completes a move that removes the leader. Kafka does so in the
// entry that brings the last replica into the ISR, at the old leader's request. That replica may
// lead at once.
func HandsOver(old, next *history.PartitionChange) bool {
	return slices.Contains(old.Removing, old.Leader) && !next.Moving() && slices.Equal(next.Replicas, GoalOf(old))
}
