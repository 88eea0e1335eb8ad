package actor

import (
	"time"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
)

const (
	// metadataAge is when metadata is asked for anew. A deposed leader that is cut off from the
	// others gives no error: it only has nothing new to read.
	metadataAge = 2 * time.Second
	// metadataPause is the least time between two requests for a topic's metadata.
	metadataPause = 50 * time.Millisecond
	// staleResponses is how many responses in a row with a lower epoch are ignored, as franz-go does.
	staleResponses = 5
)

// topicCache is what a client knows of a topic.
type topicCache struct {
	id        [16]byte
	leaders   []*router.Leader // by partition
	askedAt   int64
	refresher *Task // the last that has asked for metadata
}

// knownLeader returns nil if the client knows no leader of a partition.
func (c *Client) knownLeader(p history.TopicPartition) *router.Leader {
	t := c.topics[p.Topic]
	if t == nil || int(p.Partition) >= len(t.leaders) || !t.leaders[p.Partition].Known {
		return nil
	}
	return t.leaders[p.Partition]
}

// Leader returns the node that is believed to lead a partition, or router.NoNode. It does not
// block: if metadata is missing or old, a task of the client asks for it.
func (c *Client) Leader(p history.TopicPartition) int32 {
	leader := c.knownLeader(p)
	if leader == nil {
		c.refreshIfOlder(p.Topic, metadataPause)
		return router.NoNode
	}
	c.refreshIfOlder(p.Topic, metadataAge)
	return leader.Node
}

// AwaitLeader is Leader, but waits for one response if no leader is known.
func (c *Client) AwaitLeader(p history.TopicPartition) int32 {
	if node := c.Leader(p); node != router.NoNode {
		return node
	}
	c.env.Wait(&c.topics[p.Topic].refresher.Done)
	return c.Leader(p)
}

// ForgetLeader forgets a partition's leader, if it still is this node.
func (c *Client) ForgetLeader(p history.TopicPartition, node int32) {
	if leader := c.knownLeader(p); leader != nil && leader.Node == node {
		leader.Known = false
	}
}

// refreshIfOlder starts a task that asks for a topic's metadata, unless one is still running, or
// has begun less than maxAge ago.
func (c *Client) refreshIfOlder(topic string, maxAge time.Duration) {
	t := c.topics[topic]
	if t == nil {
		t = new(topicCache)
		c.topics[topic] = t
	}
	running := t.refresher != nil && !t.refresher.Done.IsSet()
	if !running && c.env.now-t.askedAt >= int64(maxAge) {
		t.askedAt = c.env.now
		t.refresher = c.Go(func() { c.refresh(topic, t) })
	}
}

// refresh asks any node for a topic's metadata, and updates the cache.
func (c *Client) refresh(topic string, t *topicCache) {
	described, err := c.DescribeTopic(topic)
	if err != nil {
		return
	}
	for _, p := range described.Partitions {
		for int(p.Partition) >= len(t.leaders) {
			t.leaders = append(t.leaders, router.NewLeader(topic, int32(len(t.leaders))))
		}
		if c.UpdateLeader(t.leaders[p.Partition], p) {
			t.id = described.TopicID
		}
	}
}

// epoch is that of a partition whose leader is known.
func (c *Client) epoch(p history.TopicPartition) int32 {
	return c.topics[p.Topic].leaders[p.Partition].LeaderEpoch
}

// EachLeader groups partitions by leader, and calls f for all leaders at once. It leaves out the
// partitions whose leader is not known after one response. It returns the number of leaders.
func (c *Client) EachLeader(partitions []history.TopicPartition, f func(node int32, led []history.TopicPartition)) int {
	var nodes []int32 // in the order of their first partitions
	led := map[int32][]history.TopicPartition{}
	for i, p := range partitions {
		if i == 0 || p.Topic != partitions[i-1].Topic {
			c.AwaitLeader(p)
		}
		node := c.Leader(p)
		if node == router.NoNode {
			continue
		}
		if led[node] == nil {
			nodes = append(nodes, node)
		}
		led[node] = append(led[node], p)
	}
	c.env.Each(len(nodes), func(i int) { f(nodes[i], led[nodes[i]]) })
	return len(nodes)
}

// Isolation says whether a reader sees the records of open and aborted transactions.
type Isolation int8

// The isolation levels, with their numbers in the protocol.
const (
	ReadUncommitted Isolation = iota
	ReadCommitted
)

// Ends asks each leader once for the high watermarks, or with ReadCommitted for the last stable
// offsets. It returns those that it got, in the order of the partitions.
func (c *Client) Ends(partitions []history.TopicPartition, level Isolation) []history.PartitionOffset {
	found := client.Offsets{}
	c.EachLeader(partitions, func(node int32, led []history.TopicPartition) {
		c.listEnds(node, led, level, found)
	})
	var ends []history.PartitionOffset
	for _, p := range partitions {
		if offset, ok := found[p]; ok {
			ends = append(ends, history.PartitionOffset{TopicPartition: p, Offset: offset})
		}
	}
	return ends
}

// listEnds asks a leader for the ends of its partitions, and adds them to found. The client forgets
// the leader of each partition that gets none.
func (c *Client) listEnds(node int32, partitions []history.TopicPartition, level Isolation, found client.Offsets) {
	req := request.ListOffsets(request.Latest)
	req.IsolationLevel = int8(level)
	for _, p := range partitions {
		request.AddToListOffsets(req, p, request.Latest).CurrentLeaderEpoch = c.epoch(p)
	}
	resp, _ := c.Send(node, req, 0) // without a response, no partition has a result
	for _, p := range request.ReadListOffsets(resp) {
		if p.Result.ErrorCode == 0 && p.Result.Offset >= 0 {
			found[p.TopicPartition] = p.Result.Offset
		}
	}
	for _, p := range partitions {
		if _, ok := found[p]; !ok {
			c.ForgetLeader(p, node)
		}
	}
}
