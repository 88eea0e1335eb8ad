package history

import (
	"fmt"
	"slices"
)

// KindCensus is the kind of operation of the workload census.
const KindCensus PayloadKind = "census"

// CensusOp is what all nodes say about one topic after the load. The client repeats its questions
// until the topic is Settled, or the time is up, and records the last responses.
type CensusOp struct {
	Topic string `json:"topic"`
	// Partitions is the number with which CreateTopics has acknowledged the topic, as one of Among in
	// its request. It is 0 for a topic that one node, Through, was asked to auto-create.
	Partitions int32       `json:"partitions,omitempty"`
	Among      int         `json:"among,omitempty"`
	Through    int32       `json:"through,omitempty"`
	Views      []TopicView `json:"views"` // of the nodes that responded
}

// TopicView is a topic as one node describes it.
type TopicView struct {
	Node       int32           `json:"node"`
	Partitions []PartitionView `json:"partitions,omitempty"` // by number; none: it does not know the topic
}

// PartitionView is a partition as one node describes it.
type PartitionView struct {
	Leader      int32   `json:"leader"`
	LeaderEpoch int32   `json:"leader_epoch"`
	Replicas    []int32 `json:"replicas"`
	InSync      int     `json:"in_sync"`           // how many of them
	Refusal     string  `json:"refusal,omitempty"` // of ListOffsets, by a node that names itself as the leader
}

// Agrees leaves out the ISR, which only the leader need know.
func (p PartitionView) Agrees(q PartitionView) bool {
	return p.Leader == q.Leader && p.LeaderEpoch == q.LeaderEpoch && slices.Equal(p.Replicas, q.Replicas)
}

// Settled reports whether the nodes agree on the topic, and all its partitions are healthy.
func (c *CensusOp) Settled() bool {
	return !slices.ContainsFunc(c.Views, func(v TopicView) bool {
		ill := func(p PartitionView) bool {
			return p.Leader < 0 || p.Refusal != "" || p.Leader == v.Node && p.InSync < len(p.Replicas)
		}
		return len(v.Partitions) == 0 || slices.ContainsFunc(v.Partitions, ill) ||
			!slices.EqualFunc(v.Partitions, c.Views[0].Partitions, PartitionView.Agrees)
	})
}

// Known reports whether any node knows the topic.
func (c *CensusOp) Known() bool {
	return slices.ContainsFunc(c.Views, func(v TopicView) bool { return len(v.Partitions) > 0 })
}

// PayloadKind implements Payload.
func (*CensusOp) PayloadKind() PayloadKind { return KindCensus }

// Validate implements Payload.
func (*CensusOp) Validate() error { return nil }

// Describe implements Payload.
func (c *CensusOp) Describe(*Operation) (asked, answered string) {
	return "asks all nodes about " + c.Topic, fmt.Sprintf("%d of them respond", len(c.Views))
}

// Class implements Payload.
func (*CensusOp) Class(*Operation) string { return "" }
