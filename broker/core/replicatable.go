package core

import (
	"slices"

	"soak/broker/meta"
)

// replicaTable finds replicas by their partitions. A fetch names many partitions of a topic, and
// needs one look-up for them all. It is for look-ups only, never ranged over.
type replicaTable map[meta.TopicID]topicReplicas

// topicReplicas are a topic's replicas by partition number, with nil for those on other nodes.
type topicReplicas []*replica

// at returns the replica of a partition, nil if this node has none.
func (t topicReplicas) at(partition int32) *replica {
	if partition < 0 || int(partition) >= len(t) {
		return nil
	}
	return t[partition]
}

// get returns the replica of a partition, nil if this node has none.
func (t replicaTable) get(id PartitionID) *replica { return t[id.Topic].at(id.Partition) }

func (t replicaTable) add(r *replica) {
	all := t[r.id.Topic]
	if lacking := int(r.id.Partition) + 1 - len(all); lacking > 0 {
		all = append(all, make(topicReplicas, lacking)...)
	}
	all[r.id.Partition] = r
	t[r.id.Topic] = all
}

func (t replicaTable) remove(r *replica) {
	all := t[r.id.Topic]
	all[r.id.Partition] = nil
	if !slices.ContainsFunc(all, func(other *replica) bool { return other != nil }) {
		delete(t, r.id.Topic)
	}
}
