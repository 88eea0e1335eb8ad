package census

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/internal/varied"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	pause = 500 * time.Millisecond
	// tries bounds the topics that failed creations leave behind.
	tries = 4
	// leastRounds gives a server that auto-creates topics the time to show it.
	leastRounds = 3
)

type client struct {
	*varied.Client
	topics []*history.CensusOp
}

// Lanes is the one client.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team := &varied.Team{Site: site, Patience: 10 * time.Second}
	return []lane.Lane{team.Lane("census", func(v *varied.Client) {
		c := &client{Client: v}
		for try := 1; try <= tries && len(c.topics) == 0 && c.Rest(time.Duration(try*try)*pause); try++ {
			c.create(try, int32(len(site.Nodes)), s.Partitions, 1)
		}
		if len(c.topics) > 0 && c.Serves(kmsg.DeleteRecords) {
			for _, l := range varied.Leaders(c.topics[0].Topic, c.topics[0].Partitions) {
				c.trim(l)
			}
		}
		c.AwaitLastWrite()
		c.count(s.Patience)
	})}
}

// create asks for several topics in one request, and keeps those that are acknowledged.
func (c *client) create(try int, partitions ...int32) {
	req := &kmsg.CreateTopicsRequest{Version: c.Version(kmsg.CreateTopics, 0, 7), TimeoutMillis: protocol.TimeoutMillis(c.Patience)}
	for i, n := range partitions {
		name := fmt.Sprintf("%scensus.%d%c", c.Prefix, try, 'a'+i)
		req.Topics = append(req.Topics, kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: n, ReplicationFactor: c.Replicas()})
	}
	resp, _ := varied.Send[kmsg.CreateTopicsResponse](c.Client, c.AnyNode(), req, c.Patience)
	for _, t := range req.Topics {
		if slices.ContainsFunc(resp.Topics, func(a kmsg.CreateTopicsResponseTopic) bool { return a.Topic == t.Topic && a.ErrorCode == 0 }) {
			c.topics = append(c.topics, &history.CensusOp{Topic: t.Topic, Partitions: t.NumPartitions, Among: len(partitions)})
		}
	}
}

// trim has a log start inside a batch. A replica that loses its disk must begin there.
func (c *client) trim(l *varied.Leader) {
	for try := 0; try < 4*tries && c.Rest(pause); try++ {
		if l.Known = false; !c.Locate(l) {
			continue
		}
		a, err := c.Produce(l.Node, l.TopicPartition, varied.Batch(varied.Plain, c.Now()/1e6, "deleted", "kept"))
		if err != nil || a.ErrorCode != protocol.CodeNone {
			continue
		}
		req := &kmsg.DeleteRecordsRequest{
			Version: c.Version(kmsg.DeleteRecords, 0, 2), TimeoutMillis: protocol.TimeoutMillis(c.Hasty()),
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: l.Topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: l.Partition, Offset: a.BaseOffset + 1}}}},
		}
		if _, err := c.Ask(l.Node, req, c.Hasty()); err == nil {
			return
		}
	}
}

// count asks until all is settled. Each node is also asked to auto-create a topic of its own.
func (c *client) count(patience time.Duration) {
	for _, node := range c.Nodes {
		c.topics = append(c.topics, &history.CensusOp{Topic: fmt.Sprintf("%scensus.n%d", c.Prefix, node), Through: node})
	}
	began, open := c.Now(), slices.Clone(c.topics)
	for round := 1; len(open) > 0; round++ {
		last := c.Now()-began >= int64(patience)
		for _, t := range open {
			t.Views = nil
		}
		for _, node := range c.Nodes {
			for i := 0; i < len(open) && c.look(node, open[i]); i++ {
			}
		}
		creates := slices.ContainsFunc(c.topics, func(t *history.CensusOp) bool { return t.Partitions == 0 && t.Known() })
		open = slices.DeleteFunc(open, func(t *history.CensusOp) bool {
			done := last || len(t.Views) == len(c.Nodes) && (t.Settled() || t.Partitions == 0 && !creates && round >= leastRounds)
			if done {
				c.Succeed(&history.Operation{Client: c.Name, Node: -1, Invoke: began}, t)
			}
			return done
		})
		c.Sleep(pause)
	}
}

// look adds a node's view of a topic, and reports whether the node has responded.
func (c *client) look(node int32, t *history.CensusOp) bool {
	const withChoice, withEpochs = 4, 7
	req := &kmsg.MetadataRequest{
		Version: max(c.Version(kmsg.Metadata, withEpochs, 12), c.Version(kmsg.Metadata, withChoice, withEpochs-1)),
		Topics:  []kmsg.MetadataRequestTopic{{Topic: &t.Topic}}, AllowAutoTopicCreation: t.Partitions == 0 && t.Through == node,
	}
	resp, err := varied.Send[kmsg.MetadataResponse](c.Client, node, req, c.Hasty())
	if err != nil || len(resp.Topics) != 1 {
		return false
	}
	view := history.TopicView{Node: node}
	byNumber := func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) }
	for _, p := range slices.SortedFunc(slices.Values(resp.Topics[0].Partitions), byNumber) {
		seen := history.PartitionView{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: slices.Clone(p.Replicas), InSync: len(p.ISR)}
		if p.Leader == node {
			_, err := c.ListOffset(node, history.TopicPartition{Topic: t.Topic, Partition: p.Partition}, varied.Latest)
			if refusal, responded := errors.AsType[*protocol.BrokerError](err); responded {
				seen.Refusal = protocol.CodeName(refusal.Code)
			} else if err != nil {
				return false
			}
		}
		view.Partitions = append(view.Partitions, seen)
	}
	t.Views = append(t.Views, view)
	return true
}
