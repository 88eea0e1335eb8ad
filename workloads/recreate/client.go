package recreate

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

// topicClient is one lane of a name.
type topicClient struct {
	*client.Client
	*topic
}

// versions are fixed, because the workload needs topic ids.
var versions = map[kmsg.Key]int16{
	kmsg.Fetch:           13, // the first with topic ids
	kmsg.DeleteTopics:    6,  // the first with topic ids
	kmsg.FindCoordinator: 3,
	kmsg.OffsetFetch:     7,
	kmsg.OffsetCommit:    7,
	kmsg.InitProducerID:  4,
}

// newClient makes a client with fixed versions, whose timeout adapts, and which asks the nodes in
// turn.
func (t *topic) newClient(name string, transport lane.Client) *topicClient {
	shortest := t.team.Stretch(firstWait)
	adaptive := &adaptiveTransport{Client: transport, shortest: shortest, timeout: shortest}
	c := t.team.NewClient(name, adaptive)
	c.AnyNode = t.nextNode
	c.ShortTimeout = func() time.Duration { return adaptive.timeout }
	c.Version = func(key kmsg.Key, _, _ int16) int16 { return versions[key] }
	return &topicClient{c, t}
}

// nextNode lets the nodes take turns, and passes over the silent ones unless all are.
func (t *topic) nextNode() int32 {
	nodes := t.team.Nodes
	someAnswer := slices.ContainsFunc(nodes, func(node int32) bool { return !t.team.Silent(node) })
	for {
		t.turn++
		node := nodes[t.turn%len(nodes)]
		if !someAnswer || !t.team.Silent(node) {
			return node
		}
	}
}

// adaptiveTransport works out the timeout of a client's next request.
type adaptiveTransport struct {
	lane.Client
	shortest, timeout time.Duration
}

// Ask sends a request. A slow or missing response lengthens the next timeout, and a quick one
// shortens it.
func (a *adaptiveTransport) Ask(node int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	begin := a.Now()
	resp, err := a.Client.Ask(node, req, timeout)
	took := time.Duration(a.Now() - begin)
	if took > timeout/2 {
		a.timeout = min(timeout+firstWait/2, longestWait)
	} else if err == nil {
		a.timeout = max(a.shortest, 2*took)
	}
	return resp, err
}

// versioned gives a request its fixed version.
func versioned[R kmsg.Request](req R) R { return request.InVersion(versions[kmsg.Key(req.Key())], req) }

func (c *topicClient) rest(d time.Duration) { c.Sleep(lane.Around(c.Rand, c.Stretch(d))) }

// refresh takes an incarnation's leaders and replicas from any node that knows it.
func (c *topicClient) refresh(in *incarnation) {
	described, err := c.DescribeTopic(c.name)
	if err != nil || described.TopicID != in.id {
		return
	}
	for n := len(in.parts); n < len(described.Partitions); n++ {
		in.parts = append(in.parts, &part{Leader: router.NewLeader(c.name, int32(n)), read: map[int32]int64{}})
	}
	for _, p := range described.Partitions {
		if p.Partition >= 0 && int(p.Partition) < len(in.parts) {
			c.UpdateLeader(in.parts[p.Partition].Leader, p)
		}
	}
}

// leaderNode returns an error if no node of the cluster is known to lead the partition.
func (p *part) leaderNode() (int32, error) {
	if !p.Known {
		return 0, fmt.Errorf("%s has no leader", p.TopicPartition)
	}
	return p.Node, nil
}
