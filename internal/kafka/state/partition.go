package state

import (
	"cmp"
	"slices"

	"soak/history"
)

// The topics in which coordinators store groups and transactions.
const (
	OffsetsTopic      = "__consumer_offsets"
	TransactionsTopic = "__transaction_state"
)

// Partition is the leader, the epochs and the ISR of a partition from some time on. It comes from
// the metadata log, or from a poll: a Metadata response. In the zero value the partition does not
// exist yet.
type Partition struct {
	*history.PartitionChange
	Poll    *history.PartitionSeen // as the broker sent it; nil if the state is from the log
	Index   uint64                 // in the metadata log; 0 if it was polled
	Time    int64                  // by the clock of the first node that applied it
	At      int64                  // Time on the runner's clock
	Asked   bool                   // by the partition's leader; other changes come from the controller
	Created bool                   // with its topic
}

// Logged returns the state of each partition that an entry of the metadata log changes.
func Logged(entry *history.Apply, nodeTime, runnerTime int64) []Partition {
	var states []Partition
	for _, change := range entry.Changes {
		states = append(states, Partition{
			PartitionChange: &change,
			Index:           entry.Index,
			Time:            nodeTime,
			At:              runnerTime,
			Asked:           entry.Cause == "alter_partition",
			Created:         entry.Command == "create_topic",
		})
	}
	return states
}

// Polled returns the state in a Metadata response. An offline replica is not in sync, even while
// the brokers list it in the ISR: its disk has failed, so it can neither store records nor lead.
func Polled(poll *history.PartitionSeen, at int64) Partition {
	isOffline := func(node int32) bool { return slices.Contains(poll.Offline, node) }
	change := &history.PartitionChange{
		Topic:       poll.Topic,
		Partition:   poll.Partition,
		Leader:      poll.Leader,
		LeaderEpoch: poll.LeaderEpoch,
		ISR:         slices.DeleteFunc(slices.Clone(poll.ISR), isOffline),
		Replicas:    poll.Replicas,
	}
	return Partition{PartitionChange: change, Poll: poll, Time: at, At: at}
}

// AsListed puts back the offline replicas that Polled has removed from the ISR. Code that waits for
// a full ISR needs this, as a broker may list a replica as both offline and in sync for good.
func (p Partition) AsListed() Partition {
	if p.Poll == nil {
		return p
	}
	listed := *p.PartitionChange
	listed.ISR = p.Poll.ISR
	p.PartitionChange = &listed
	return p
}

// ID is the topic and the number of the partition.
func (p Partition) ID() history.TopicPartition {
	return history.TopicPartition{Topic: p.Topic, Partition: p.Partition}
}

// Exists reports whether the partition has been created, and not deleted.
func (p Partition) Exists() bool { return p.PartitionChange != nil && !p.Gone }

// LedBy reports whether a node is the leader.
func (p Partition) LedBy(node int32) bool { return p.Exists() && p.Leader == node }

// Full reports whether all replicas are in sync.
func (p Partition) Full() bool { return len(p.ISR) == len(p.Replicas) }

// UnderReplicated reports whether the ISR is smaller than the list of replicas.
func (p Partition) UnderReplicated() bool { return p.Exists() && len(p.ISR) < len(p.Replicas) }

// Short reports whether the partition has no leader, or is under-replicated.
func (p Partition) Short() bool { return p.Exists() && p.Leader < 0 || p.UnderReplicated() }

// Survives reports whether a fault spares a member of the ISR.
func (p Partition) Survives(f *history.Fault) bool {
	return slices.ContainsFunc(p.ISR, func(id int32) bool { return !slices.Contains(f.Nodes, id) })
}

// ComparePartitions orders partitions by topic, then by number.
func ComparePartitions(a, b history.TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}
