package router

import (
	"cmp"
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

// DescribeTopic asks any node for a topic's metadata, once. The topic has at least one partition,
// and its partitions are sorted by number.
func (r *Router) DescribeTopic(name string) (*kmsg.MetadataResponseTopic, error) {
	const version = 12
	req := request.InVersion(version, request.Metadata(name))
	resp, err := request.As[*kmsg.MetadataResponse](r.ToAny(req))
	if err != nil {
		return nil, err
	}
	r.learnRacks(resp.Brokers)
	topic := request.TopicMetadata(resp, name)
	if topic == nil || len(topic.Partitions) == 0 {
		return nil, NotFound("Metadata lacks the topic")
	}
	slices.SortFunc(topic.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int {
		return cmp.Compare(a.Partition, b.Partition)
	})
	return topic, nil
}

// LeaderOf asks any node for a partition's leader, once.
func (r *Router) LeaderOf(at history.TopicPartition) (int32, error) {
	topic, err := r.DescribeTopic(at.Topic)
	if err != nil {
		return NoNode, err
	}
	for _, p := range topic.Partitions {
		if p.Partition == at.Partition {
			return p.Leader, r.checkBroker(p.Leader)
		}
	}
	return NoNode, NotFound("Metadata lacks the partition")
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
	topic, err := r.DescribeTopic(l.Topic)
	if err != nil {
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
	l.Known = r.checkBroker(p.Leader) == nil
	if !l.Known {
		l.Node = NoNode
	}
	return true
}
