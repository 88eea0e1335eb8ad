package sticky

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// temper is how long a client waits for an answer.
type temper struct {
	word string
	wait time.Duration
}

// A hasty client sends many requests in one fault. A patient one has a request waiting at the node
// when the fault ends, and the node learns that it was deposed.
var tempers = []temper{{"hasty", shortWait}, {"patient", 15 * time.Second}}

const shortWait = time.Second

// firstProducer is above the ids of the workload produce.
const firstProducer = 1000

// client is what the clients of a node have in common.
type client struct {
	lane.Site
	temper
	node  int32
	name  string
	rand  *gen.Rand
	pause time.Duration
	ops   int
	down  bool // the node has refused a connection, and not answered since
}

// Lanes are the clients of all nodes.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	changeEvery := 3 * s.Every
	if site.Foreign { // each change creates or deletes replicas
		changeEvery = 20 * s.Every
	}
	producer := uint32(firstProducer)
	for i, node := range site.Nodes {
		newClient := func(job string, t temper, pause time.Duration) client {
			name := fmt.Sprintf("%sn%d-%s-%s", history.StickyClient, node, t.word, job)
			return client{Site: site, temper: t, node: node, name: name, rand: site.Rand(name), pause: pause}
		}
		led := newLed(site.Topics, node)
		lanes = append(lanes, lane.Lane{Client: fmt.Sprintf("%sn%d", history.StickyClient, node), Run: led.follow})
		for _, t := range tempers {
			producer++
			w := &writer{client: newClient("writer", t, s.Every), led: led, producer: producer, next: map[history.TopicPartition]uint64{}}
			a := &admin{client: newClient("admin", t, changeEvery)}
			lanes = append(lanes, lane.Lane{Client: w.name, Run: w.run}, lane.Lane{Client: a.name, Run: a.run})
		}
		if s.Readers && !site.Foreign { // other servers' reads may lag
			r := &admin{client: newClient("reader", tempers[0], s.Every), readAt: node}
			r.node = site.Nodes[(i+1)%len(site.Nodes)]
			lanes = append(lanes, lane.Lane{Client: r.name, Run: r.run})
		}
	}
	return lanes
}

// rest pauses, and reports whether the load goes on.
func (s *client) rest(c lane.Client) bool {
	return lane.Rest(c, lane.Around(s.rand, s.pause))
}

// begin gives the operation its id at once, as requests about topics carry it.
func (s *client) begin(c lane.Client) *history.Operation {
	op := lane.Begin(c, s.name, s.node)
	s.ops++
	op.ID = fmt.Sprintf("%s.%d", s.name, s.ops)
	return op
}

// limit is how long the next answer is waited for. A node that starts may lose a request, and the
// wait for that would outlast the next fault.
func (s *client) limit() time.Duration {
	if s.down {
		return s.Stretch(shortWait)
	}
	return max(s.wait, s.Stretch(shortWait))
}

// send returns the answer, or settles the operation and returns nil.
func (s *client) send(c lane.Client, op *history.Operation, req kmsg.Request) kmsg.Response {
	resp, err := c.Ask(op.Node, req, s.limit())
	if err != nil {
		protocol.Settle(op, lane.Lost(err), err)
		s.down = s.down || op.Outcome == history.Failed
		return nil
	}
	s.down = false
	return resp
}
