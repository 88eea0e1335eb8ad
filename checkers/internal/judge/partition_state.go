package judge

import (
	"slices"

	"soak/history"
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

// causeAlterPartition is the cause of an ISR change that a partition's leader requested. Changes
// with other causes come from the controller.
const causeAlterPartition = "alter_partition"

// ISRAt is a committed state of a partition, with the earliest time at which a node had applied it.
// Without a change, the partition does not exist yet.
type ISRAt struct {
	*history.PartitionChange
	Index   uint64
	Time    int64 // by that node's clock, so no event that follows from it is earlier
	Asked   bool  // by the partition's leader
	Created bool  // with its topic

	at int64 // Time on the runner's clock
}

func (s ISRAt) Full() bool { return len(s.ISR) == len(s.Replicas) }

func (s ISRAt) Exists() bool { return s.PartitionChange != nil && !s.Gone }

func (s ISRAt) LedBy(node int32) bool { return s.Exists() && s.Leader == node }

// Short reports whether the partition lacks its leader, or a replica in its ISR.
func (s ISRAt) Short() bool { return s.Exists() && (s.Leader < 0 || len(s.ISR) < len(s.Replicas)) }

// IsCoordinatorLog reports whether a topic is the log of a coordinator.
func IsCoordinatorLog(topic string) bool {
	return topic == OffsetsLog || topic == TransactionsLog || topic == SharesLog
}

// IsRecord reports whether the run writes records to a partition.
func (s *Shared) IsRecord(p Partition) bool {
	t := s.Topic(p.Topic)
	return t != nil && p.Number < t.Partitions
}

// Survives reports whether a fault spares a member of the ISR.
func (s ISRAt) Survives(f *history.Fault) bool {
	return slices.ContainsFunc(s.ISR, func(id int32) bool { return !slices.Contains(f.Nodes, id) })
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
