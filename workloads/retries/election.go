package retries

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// electionPause is how often a partition is looked at. Kafka alone would take five minutes.
const electionPause = 2 * time.Second

// elect gives the partition back to its preferred replica, as soon as that is in sync after a
// fault. The producer writes without a pause meanwhile, so that the handover meets a waiting write.
func (p *producer) elect(c *client.Client) {
	for c.Serves(kmsg.ElectLeaders) && c.Rest(electionPause) {
		if p.last == nil || !p.displaced(c) {
			continue
		}
		p.electing = true
		c.Sleep(beat)
		op, before := lane.Begin(c, c.Name, c.AnyNode()), p.attempts
		req := request.ElectLeaders(protocol.TimeoutMillis(patience), p.TopicPartition)
		req.Version = c.Version(kmsg.ElectLeaders, 0, 2)
		if request.Err(c.Ask(op.Node, req, patience)) == nil && p.attempts > before {
			c.Succeed(op, &history.Pair{Subject: history.WaitingWrite, Event: history.MetElection})
		}
		c.Sleep(beat) // the old leader learns of the change after the controller has responded
		p.electing = false
	}
}

// displaced reports whether the preferred replica could lead, and does not.
func (p *producer) displaced(c *client.Client) bool {
	topic, err := c.DescribeTopic(p.Topic)
	if err != nil || int(p.Partition) >= len(topic.Partitions) {
		return false
	}
	now := topic.Partitions[p.Partition]
	return len(now.Replicas) > 0 && now.Leader != now.Replicas[0] && slices.Contains(now.ISR, now.Replicas[0])
}

// rest is the producer's pause between two steps. An election ends it.
func (p *producer) rest(d time.Duration) bool {
	const hurried = 5 * time.Millisecond
	for d = lane.Around(p.Rand, d); d > 0 && !p.electing && !p.LoadOver(); d -= beat {
		p.Sleep(min(d, beat))
	}
	if p.electing {
		p.Sleep(hurried)
	}
	return !p.LoadOver()
}
