package inflight

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

const (
	// partitionCount is that of the workload's topic. Each of three nodes should lead one.
	partitionCount = 3
	// connectionsPerNode counts two for each client, which may write on a second one.
	connectionsPerNode = 2 * (len(ofTopics) + len(ofGroups) + len(ofTransactions) + 1)

	// patience outlasts a fault, the server's own time-out, and the checker's margin.
	patience = 45 * time.Second
	// overdue is from when a second client tries to overtake a request.
	overdue = 4 * time.Second
	// mostRetries are enough to outlast a fault.
	mostRetries = 10
)

// topic is what all clients share.
type topic struct {
	name  string
	ready bool
}

// client talks to one node only.
type inflightClient struct {
	*client.Client
	*topic
	node  int32
	every time.Duration
	turn  int // chooses the name of its group or transactional id
}

// watch tells the overtaker about a patient client.
type watch struct {
	errand
	sent int64 // 0: no request waits
}

// Lanes are a patient client for each node and type of request, and an overtaker for each node.
func (s *settings) Lanes(site lane.Site) []lane.Lane {
	team, t := &client.Team{Site: site, Patience: overdue}, &topic{name: site.Prefix + "inflight"}
	lanes := []lane.Lane{team.Lane("inflight", func(c *client.Client) { t.ready = c.EnsureTopic(t.name, partitionCount, c.SafeConfigs()...) })}
	for _, node := range site.Nodes {
		add := func(job string, run func(*inflightClient)) {
			lanes = append(lanes, team.Lane(fmt.Sprintf("inflight-n%d-%s", node, job), func(v *client.Client) {
				run(&inflightClient{Client: v, topic: t, node: node, every: s.Every})
			}))
		}
		var watches []*watch
		for _, e := range errandsOf(s) {
			w := &watch{errand: e}
			if e.key != kmsg.JoinGroup { // it would hold the overtaker up, and other groups join often
				watches = append(watches, w)
			}
			add(e.key.Name(), func(c *inflightClient) { c.repeat(w) })
		}
		add("overtaker", func(c *inflightClient) { c.overtake(watches) })
	}
	return lanes
}

// repeat rests between preparing a request and sending it. So a fault holds up the request itself,
// and seldom its preparation.
func (c *inflightClient) repeat(w *watch) {
	var req kmsg.Request
	for c.Serves(w.key) && c.Rest(c.every) {
		if req != nil {
			c.insist(w, req)
		}
		if c.ready && !c.LoadOver() {
			req = w.prepare(c)
		}
	}
}

// insist sends a request again while the node gives up on it.
func (c *inflightClient) insist(w *watch, req kmsg.Request) {
	for range mostRetries {
		w.sent = c.Now()
		resp, err := c.Ask(c.node, req, patience)
		w.sent = 0
		gaveUp := err == nil && client.Is(client.CodeError(request.Code(resp)), kerr.RequestTimedOut, kerr.CoordinatorNotAvailable)
		if !gaveUp || !c.Rest(c.every/4) {
			return
		}
	}
}

// overtake sends a request of each type of which one is overdue. Its success shows that the node
// could have responded.
func (c *inflightClient) overtake(watches []*watch) {
	for c.Rest(c.every / 2) {
		for _, w := range watches {
			if w.sent == 0 || c.Now()-w.sent < int64(overdue) || c.LoadOver() {
				continue
			}
			if req := w.prepare(c); req != nil {
				c.succeeds(req)
			}
		}
	}
}

func (c *inflightClient) succeeds(req kmsg.Request) bool {
	return request.Err(c.Ask(c.node, req, c.ShortTimeout())) == nil
}
