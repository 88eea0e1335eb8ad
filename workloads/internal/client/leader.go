package client

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// NoNode is the node of a leader that is not known.
const NoNode = -1

// Leader is what a client believes about a partition. The client clears Known after an error.
type Leader struct {
	history.TopicPartition
	Node  int32
	Known bool // Node is a broker of the cluster, and is believed to lead

	LeaderEpoch       int32
	ReplicaNodes, ISR []int32

	ignored int // responses in a row that had an older leader epoch
}

// NewLeader is the unknown leader of a partition.
func NewLeader(topic string, partition int32) *Leader {
	return &Leader{
		TopicPartition: history.TopicPartition{Topic: topic, Partition: partition},
		Node:           NoNode,
		LeaderEpoch:    -1,
	}
}

// Leaders are the unknown leaders of all partitions of a topic, by partition number.
func Leaders(topic string, partitions int32) []*Leader {
	var all []*Leader
	for n := range partitions {
		all = append(all, NewLeader(topic, n))
	}
	return all
}

// DescribeTopic asks any node for a topic's metadata, once. It returns nil if there is no
// response, or if the node knows no partition of the topic.
func (r *Router) DescribeTopic(name string) *kmsg.MetadataResponseTopic {
	const version = 12
	resp, err := r.ToAny(request.InVersion(version, request.Metadata(name)))
	if err != nil {
		return nil
	}
	described := resp.(*kmsg.MetadataResponse)
	r.learnRacks(described.Brokers)
	topic := request.TopicMetadata(described, name)
	if topic == nil || len(topic.Partitions) == 0 {
		return nil
	}
	return topic
}

func (r *Router) learnRacks(brokers []kmsg.MetadataResponseBroker) {
	for _, b := range brokers {
		if b.Rack == nil {
			continue
		}
		if r.racks == nil {
			r.racks = map[int32]string{}
		}
		r.racks[b.NodeID] = *b.Rack
	}
}

// RackOf is "" for a node that has no rack, or that DescribeTopic has not seen yet.
func (r *Router) RackOf(node int32) string { return r.racks[node] }

// FindLeader asks any node for a partition's leader, unless that is known already. It reports
// whether the leader is known afterwards.
func (r *Router) FindLeader(l *Leader) bool {
	if l.Known {
		return true
	}
	topic := r.DescribeTopic(l.Topic)
	if topic == nil {
		return false
	}
	for _, p := range topic.Partitions {
		if p.Partition == l.Partition {
			r.UpdateLeader(l, p)
		}
	}
	return l.Known
}

// UpdateLeader copies a partition's metadata into l, and reports whether it has. It ignores
// metadata with an older leader epoch, up to StaleLimit times in a row.
func (r *Router) UpdateLeader(l *Leader, p kmsg.MetadataResponseTopicPartition) bool {
	if p.LeaderEpoch < l.LeaderEpoch && l.ignored < r.StaleLimit {
		l.ignored++
		return false
	}
	l.ignored = 0
	l.Node, l.LeaderEpoch = p.Leader, p.LeaderEpoch
	l.ReplicaNodes, l.ISR = p.Replicas, p.ISR
	l.Known = slices.Contains(r.brokers, p.Leader)
	if !l.Known {
		l.Node = NoNode
	}
	return true
}
