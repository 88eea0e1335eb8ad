package replicas

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// connectionsPerNode is one for each client that asks it.
const connectionsPerNode = 3

// asker is the replica id of a ListOffsets.
type asker int32

const (
	consumer asker = -1 // gets the high watermark, from a leader
	debugger asker = -2 // gets the log end offset, from any replica
)

// patience outlasts a round trip between nodes on the slowest link.
const patience = 7 * time.Second

// watcher is what the two clients of a node share. There are two, because a node that is cut off
// may hold Metadata back.
type watcher struct {
	node      int32
	held, led []history.TopicPartition // of the record topics, by the node's last Metadata
}

// Lanes are two clients for each node, and one that creates a topic of single replicas. Such a
// partition loses its leader in any outage of its node.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	if site.Replicas() == 1 {
		return nil
	}
	team := &client.Team{Site: site, Patience: patience}
	var topics []string
	for _, t := range site.Topics {
		topics = append(topics, t.Name)
	}
	lanes := []lane.Lane{team.Lane("replicas", func(c *client.Client) {
		if name := site.Prefix + history.SingleReplicaTopic; createSingle(c, name) {
			topics = append(topics, name)
		}
	})}
	for _, node := range site.Nodes {
		w := &watcher{node: node}
		lanes = append(lanes, team.Lane(fmt.Sprintf("replicas-n%d-isrs", node), func(c *client.Client) {
			for c.Rest(s.Every) {
				w.recordISRs(c, topics)
			}
		}), team.Lane(fmt.Sprintf("replicas-n%d-ends", node), func(c *client.Client) {
			for c.Rest(s.Every) {
				w.recordEnds(c)
			}
		}))
	}
	return lanes
}

// createSingle tries once, since a server may forbid such topics.
func createSingle(c *client.Client, name string) bool {
	req := request.CreateTopics(protocol.TimeoutMillis(patience), request.NewTopic(name, int32(len(c.Nodes)), 1))
	req.Version = c.Version(kmsg.CreateTopics, 0, 7)
	resp, _ := client.Send[kmsg.CreateTopicsResponse](c, c.AnyNode(), req, patience)
	created := len(resp.Topics) == 1 && resp.Topics[0].ErrorCode == protocol.CodeNone
	if !created {
		c.Note("partitions with a single replica are not tested: the topic %s could not be created", name)
	}
	return created
}

func (w *watcher) recordEnds(c *client.Client) {
	op := lane.Begin(c, c.Name, w.node)
	if ends := w.latest(c, debugger, w.held); len(ends) > 0 {
		c.Succeed(op, &history.ReplicasOp{Ends: ends})
	}
}

func (w *watcher) recordISRs(c *client.Client, topics []string) {
	op, seen := lane.Begin(c, c.Name, w.node), &history.ReplicasOp{}
	highs := map[history.TopicPartition]int64{}
	for _, high := range w.latest(c, consumer, w.led) {
		highs[high.TopicPartition] = high.End
	}
	described := lane.Describe(c, w.node, patience, topics...)
	if len(described) == 0 {
		return
	}
	w.held, w.led = nil, nil
	for _, t := range described {
		for _, p := range t.Partitions {
			at := history.TopicPartition{Topic: *t.Topic, Partition: p.Partition}
			switch {
			case !slices.Contains(p.Replicas, w.node):
			case len(p.Replicas) == 1:
				if p.Leader < 0 {
					seen.Unled = append(seen.Unled, at)
				}
			case p.Leader == w.node:
				w.held, w.led = append(w.held, at), append(w.led, at)
				seen.Led = append(seen.Led, history.LedPartition{TopicPartition: at, LeaderEpoch: p.LeaderEpoch, High: highs[at], ISR: slices.Clone(p.ISR)})
			default:
				w.held = append(w.held, at)
			}
		}
	}
	c.Succeed(op, seen)
}

// latest leaves out the partitions that the node refuses.
func (w *watcher) latest(c *client.Client, as asker, partitions []history.TopicPartition) (ends []history.LogEnd) {
	if len(partitions) == 0 {
		return nil
	}
	req := request.ListOffsets(request.Latest, partitions...)
	req.Version, req.ReplicaID = c.Version(kmsg.ListOffsets, 1, 7), int32(as)
	resp, _ := c.Ask(w.node, req, c.ShortTimeout()) // without a response, no partition has a result
	for _, p := range request.ReadListOffsets(resp) {
		if p.Result.ErrorCode == protocol.CodeNone && p.Result.Offset >= 0 {
			ends = append(ends, history.LogEnd{TopicPartition: p.TopicPartition, End: p.Result.Offset})
		}
	}
	return ends
}
