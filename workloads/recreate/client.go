package recreate

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/lane"
)

// client is one lane of a name.
type client struct {
	lane.Client
	*topic
	who  string
	rand *gen.Rand
	wait time.Duration // for the next answer
}

// Ask notes which nodes are silent. A client that gets no answers waits longer and longer.
func (c *client) Ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	begin := c.Now()
	resp, err := c.Client.Ask(node, req, wait)
	c.silent[node] = err != nil
	if took := time.Duration(c.Now() - begin); took > wait/2 {
		c.wait = min(wait+firstWait/2, longestWait)
	} else if err == nil {
		c.wait = max(c.Stretch(firstWait), 2*took)
	}
	return resp, err
}

func (c *client) rest(d time.Duration) { c.Sleep(lane.Around(c.rand, c.Stretch(d))) }

// describe asks any node about the name, and reports whether it knows a topic of it.
func (c *client) describe() (kmsg.MetadataResponseTopic, bool) {
	known := lane.Describe(c, c.anyNode(), c.wait, c.name)
	if len(known) != 1 {
		return kmsg.MetadataResponseTopic{}, false
	}
	return known[0], true
}

// refresh takes an incarnation's leaders and replicas from any node that knows it.
func (c *client) refresh(in *incarnation) {
	t, ok := c.describe()
	if !ok || t.TopicID != in.id {
		return
	}
	for n := len(in.parts); n < len(t.Partitions); n++ {
		in.parts = append(in.parts, &part{TopicPartition: history.TopicPartition{Topic: c.name, Partition: int32(n)}, leader: -1, read: map[int32]int64{}})
	}
	for _, told := range t.Partitions {
		if n := int(told.Partition); n >= 0 && n < len(in.parts) {
			p := in.parts[n]
			p.leader, p.replicas, p.isr = told.Leader, told.Replicas, told.ISR
		}
	}
}

// leaderOf returns an error if no node of the cluster is known to lead the partition.
func (c *client) leaderOf(p *part) (int32, error) {
	if !slices.Contains(c.Nodes, p.leader) {
		return 0, fmt.Errorf("%s has no leader", p.TopicPartition)
	}
	return p.leader, nil
}
