package census

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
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

type censusClient struct {
	*client.Client
	topics []*history.CensusOp
}

// Lanes is the one client.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team := &client.Team{Site: site, Patience: 10 * time.Second}
	return []lane.Lane{team.Lane("census", func(v *client.Client) {
		c := &censusClient{Client: v}
		for try := 1; try <= tries && len(c.topics) == 0 && c.Rest(time.Duration(try*try)*pause); try++ {
			c.create(try, int32(len(site.Nodes)), s.Partitions, 1)
		}
		if len(c.topics) > 0 && c.Serves(kmsg.DeleteRecords) {
			for _, l := range router.Leaders(c.topics[0].Topic, c.topics[0].Partitions) {
				c.trim(l)
			}
		}
		c.AwaitLastWrite()
		c.count(s.Patience)
	})}
}

// create asks for several topics in one request, and keeps those that are acknowledged.
func (c *censusClient) create(try int, partitions ...int32) {
	var topics []request.TopicSpec
	for i, n := range partitions {
		name := fmt.Sprintf("%scensus.%d%c", c.Prefix, try, 'a'+i)
		topics = append(topics, request.NewTopic(name, n, c.Replicas()))
	}
	results, _ := c.CreateTopics(c.Patience, topics...) // after an error there are none
	for _, t := range topics {
		if slices.ContainsFunc(results, func(a kmsg.CreateTopicsResponseTopic) bool { return a.Topic == t.Topic && a.ErrorCode == 0 }) {
			c.topics = append(c.topics, &history.CensusOp{Topic: t.Topic, Partitions: t.NumPartitions, Among: len(partitions)})
		}
	}
}

// trim has a log start inside a batch. A replica that loses its disk must begin there.
func (c *censusClient) trim(l *router.Leader) {
	for try := 0; try < 4*tries && c.Rest(pause); try++ {
		l.Known = false
		if !c.FindLeader(l) {
			continue
		}
		a, err := c.Produce(l.Node, l.TopicPartition, client.Batch(client.Plain, c.Now()/1e6, "deleted", "kept"))
		if err != nil || a.ErrorCode != protocol.CodeNone {
			continue
		}
		kept := history.PartitionOffset{TopicPartition: l.TopicPartition, Offset: a.BaseOffset + 1}
		req := request.DeleteRecords(protocol.TimeoutMillis(c.ShortTimeout()), kept)
		req.Version = c.Version(kmsg.DeleteRecords, 0, 2)
		if _, err := c.Ask(l.Node, req, c.ShortTimeout()); err == nil {
			return
		}
	}
}

// count asks until all is settled. Each node is also asked to auto-create a topic of its own.
func (c *censusClient) count(patience time.Duration) {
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
func (c *censusClient) look(node int32, t *history.CensusOp) bool {
	const withChoice, withEpochs = 4, 7
	req := request.Metadata(t.Topic)
	req.Version = max(c.Version(kmsg.Metadata, withEpochs, 12), c.Version(kmsg.Metadata, withChoice, withEpochs-1))
	req.AllowAutoTopicCreation = t.Partitions == 0 && t.Through == node
	resp, err := client.Send[kmsg.MetadataResponse](c.Client, node, req, c.ShortTimeout())
	if err != nil || len(resp.Topics) != 1 {
		return false
	}
	view := history.TopicView{Node: node}
	byNumber := func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) }
	for _, p := range slices.SortedFunc(slices.Values(resp.Topics[0].Partitions), byNumber) {
		seen := history.PartitionView{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: slices.Clone(p.Replicas), InSync: len(p.ISR)}
		if p.Leader == node {
			_, err := c.ListOffset(node, history.TopicPartition{Topic: t.Topic, Partition: p.Partition}, request.Latest)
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
