package actor

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// NoLeader stands for a leader that is not known.
const NoLeader = -1

const (
	// metadataAge is when metadata is asked for anew. A deposed leader that is cut off from the
	// others gives no error: it only has nothing new to read.
	metadataAge = 2 * time.Second
	// metadataPause is the least time between two requests for a topic's metadata.
	metadataPause = 50 * time.Millisecond
	// staleAnswers is how many answers in a row with a lower epoch are ignored, as franz-go does.
	staleAnswers = 5
)

// topic is what a client knows of a topic.
type topic struct {
	id      [16]byte
	asked   int64
	asking  *Task
	leaders []leader
}

type leader struct {
	node, epoch int32
	stale       int
}

// Leader returns the node that is believed to lead a partition, or NoLeader. It does not block:
// if metadata is missing or old, a task of the client asks for it.
func (c *Client) Leader(p history.TopicPartition) int32 {
	t := c.topics[p.Topic]
	if t == nil {
		t = new(topic)
		c.topics[p.Topic] = t
	}
	node, age := int32(NoLeader), metadataPause
	if int(p.Partition) < len(t.leaders) && t.leaders[p.Partition].node != NoLeader {
		node, age = t.leaders[p.Partition].node, metadataAge
	}
	if c.env.now-t.asked >= int64(age) && (t.asking == nil || t.asking.Done.IsSet()) {
		t.asked, t.asking = c.env.now, c.Go(func() { c.refresh(p.Topic, t) })
	}
	return node
}

// FindLeader is Leader, but waits for one answer if no leader is known.
func (c *Client) FindLeader(p history.TopicPartition) int32 {
	if node := c.Leader(p); node != NoLeader {
		return node
	}
	c.env.Wait(&c.topics[p.Topic].asking.Done)
	return c.Leader(p)
}

// Distrust forgets a partition's leader, if it still is this node.
func (c *Client) Distrust(p history.TopicPartition, node int32) {
	if t := c.topics[p.Topic]; t != nil && int(p.Partition) < len(t.leaders) && t.leaders[p.Partition].node == node {
		t.leaders[p.Partition].node = NoLeader
	}
}

func (c *Client) refresh(name string, t *topic) {
	answer, err := c.ToAny(request.Metadata(name))
	if err != nil {
		return
	}
	for _, rt := range answer.(*kmsg.MetadataResponse).Topics {
		for _, rp := range rt.Partitions {
			for int(rp.Partition) >= len(t.leaders) {
				t.leaders = append(t.leaders, leader{node: NoLeader, epoch: -1})
			}
			l := &t.leaders[rp.Partition]
			if rp.LeaderEpoch < l.epoch && l.stale < staleAnswers {
				l.stale++
				continue
			}
			t.id, *l = rt.TopicID, leader{node: rp.Leader, epoch: rp.LeaderEpoch}
			if !slices.Contains(c.env.Nodes, l.node) {
				l.node = NoLeader
			}
		}
	}
}

// epoch is that of a partition whose leader is known.
func (c *Client) epoch(p history.TopicPartition) int32 {
	return c.topics[p.Topic].leaders[p.Partition].epoch
}

// Isolation says whether a reader sees the records of open and aborted transactions.
type Isolation int8

// The isolation levels, with their numbers in the protocol.
const (
	ReadUncommitted Isolation = iota
	ReadCommitted
)

// Ends asks each leader once for the high watermarks, or with ReadCommitted for the last stable
// offsets. It returns those that were told, in the order of the partitions.
func (c *Client) Ends(partitions []history.TopicPartition, level Isolation) (ends []history.PartitionOffset) {
	var nodes []int32
	led := map[int32][]history.TopicPartition{}
	for i, p := range partitions {
		if i == 0 || p.Topic != partitions[i-1].Topic {
			c.FindLeader(p)
		}
		if node := c.Leader(p); node != NoLeader {
			if led[node] = append(led[node], p); len(led[node]) == 1 {
				nodes = append(nodes, node)
			}
		}
	}
	told := map[history.TopicPartition]int64{}
	c.env.Each(len(nodes), func(i int) { c.listOffsets(nodes[i], led[nodes[i]], level, told) })
	for _, p := range partitions {
		if offset, ok := told[p]; ok {
			ends = append(ends, history.PartitionOffset{TopicPartition: p, Offset: offset})
		}
	}
	return ends
}

func (c *Client) listOffsets(node int32, partitions []history.TopicPartition, level Isolation, told map[history.TopicPartition]int64) {
	req := &kmsg.ListOffsetsRequest{ReplicaID: -1, IsolationLevel: int8(level)}
	for _, p := range partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
			req.Topics = append(req.Topics, kmsg.ListOffsetsRequestTopic{Topic: p.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: p.Partition, CurrentLeaderEpoch: c.epoch(p), Timestamp: -1})
	}
	if answer, err := c.Send(node, req, 0); err == nil {
		for _, t := range answer.(*kmsg.ListOffsetsResponse).Topics {
			for _, p := range t.Partitions {
				if p.ErrorCode == 0 && p.Offset >= 0 {
					told[history.TopicPartition{Topic: t.Topic, Partition: p.Partition}] = p.Offset
				}
			}
		}
	}
	for _, p := range partitions {
		if _, ok := told[p]; !ok {
			c.Distrust(p, node)
		}
	}
}
