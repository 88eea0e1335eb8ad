package rounds

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

const (
	// pause follows each round, so that the node is measured between two of them.
	pause = time.Second
	// patience is how long a request is repeated while a new topic or a coordinator gets ready.
	patience = 10 * time.Second
)

// errUnavailable ends the rounds of an event that cannot happen on this server or node.
var errUnavailable = errors.New("the event cannot happen here")

// connections is what only a real lane can do.
type connections interface {
	HangUp()
	EndByReset(bool)
}

type roundsClient struct {
	*client.Client
	connections
	node int32 // -1 for events of the cluster
	made int   // names so far
}

// Lanes are one client for each node, and one for the events of the cluster.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	if !site.Real {
		return nil // a simulated node holds nothing that could be measured
	}
	// There is no time for the usual warm-up: what the rounds leave must outlast a minute of the boot.
	early := site
	early.Foreign = false
	add := func(name string, node int32, wait time.Duration) {
		team := &client.Team{Site: early, Patience: patience}
		lanes = append(lanes, team.Lane(name, func(v *client.Client) {
			team.Site = site
			c := &roundsClient{Client: v, connections: v.Client.(connections), node: node}
			lane.Rest(c, wait)
			for _, e := range s.events() {
				if e.ofCluster == (node < 0) && c.Serves(e.requests...) {
					c.repeat(e, s.Rounds)
				}
			}
		}))
	}
	for _, node := range site.Nodes {
		add(fmt.Sprintf("rounds-n%d", node), node, 0)
	}
	add("rounds", -1, site.WarmUp()/2) // between a cold server's coordinators and the other workloads
	return lanes
}

// repeat stops at the first round that fails, because the next one would not be equal.
func (c *roundsClient) repeat(e eventKind, rounds int) {
	defer c.EndByReset(false)
	for i := 0; i < rounds && !c.LoadOver(); i++ {
		op := lane.Begin(c, c.Name, c.node)
		round := &history.RoundOp{Events: e.plural, Count: int64(e.count), Linger: int64(e.linger)}
		err := e.round(c, e.count)
		if errors.Is(err, errUnavailable) {
			return
		}
		if err != nil {
			op.Error, op.Tagged = err.Error(), history.Tag(round)
			lane.End(c, op)
			return
		}
		c.Succeed(op, round)
		lane.Rest(c, pause)
	}
}

// each makes a round of single events.
func each(event func(*roundsClient) error) func(*roundsClient, int) error {
	return func(c *roundsClient, count int) error {
		for range count {
			if err := event(c); err != nil {
				return err
			}
		}
		return nil
	}
}

// call sends a request once. Any error code in the response is an error.
func (c *roundsClient) call(node int32, req kmsg.Request) (kmsg.Response, error) {
	resp, err := c.Ask(node, req, c.Patience)
	return resp, request.Err(resp, err)
}

// newName is for a topic or a group. None is used twice, so a server cannot reuse what it has kept.
func (c *roundsClient) newName() string {
	c.made++
	return fmt.Sprintf("%srounds.%d", c.Prefix, c.made)
}
