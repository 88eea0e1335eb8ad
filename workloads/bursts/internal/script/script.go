// Package script is what the clients of the workload bursts do. It must not judge.
package script

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/gen"
	"soak/workloads/internal/varied"
	"soak/workloads/lane"
)

// Config is the workload's settings.
type Config struct {
	Every                                     time.Duration // between two bursts
	Groups, ProducerIDs, Transactions, Topics bool
}

const (
	// Clients take part in each burst. The workload's topic has a partition for each.
	Clients = 8
	// Connections to one node: franz-go opens further ones for writes and for fetches.
	Connections = 3 * Clients

	// repeats is how often a client sends a request in a row. A race needs many tries.
	repeats = 8
	// timeout is that of a request which waits for no other client.
	timeout = 4 * time.Second
	// poll is how often a waiting client looks up. It is below the shortest Config.Every.
	poll = 50 * time.Millisecond
)

// request sends one request to the client's node. An error ends the client's part in the burst.
type request func(*client) error

// family is requests that touch the same state of a server.
type family struct {
	locate  func(*client) bool // sets the client's node, and reports whether it has
	bursts  []request          // each gets a burst of its own
	repeats int
	// mixed are drawn in the second half of each burst. Many races are between a reader and a writer.
	mixed []request
}

func familiesOf(config Config) []family {
	all := []family{ofRecords}
	if config.Groups {
		all = append(all, ofOffsets, ofMembers)
	}
	if config.ProducerIDs {
		all = append(all, ofProducerIDs)
	}
	if config.Transactions {
		all = append(all, ofTransactionalIDs)
	}
	if config.Topics {
		all = append(all, ofTopics)
	}
	return all
}

// shared is what all clients share.
type shared struct {
	Config
	topic    string
	hasTopic bool
	written  [Clients]int64 // the offset of the last acknowledged write to each partition

	arrivals int   // at the barrier, of all clients
	start    int64 // of the next burst
}

type client struct {
	*varied.Client
	*shared
	index    int32
	pass     int // through all families
	barriers int // that it has reached
	node     int32
	created  string // a topic that may still exist
}

// Lanes are the clients, which go through the same bursts in step.
func Lanes(site lane.Site, config Config) (lanes []lane.Lane) {
	team := &varied.Team{Site: site, Patience: timeout}
	all := &shared{Config: config, topic: site.Prefix + "bursts"}
	for index := range int32(Clients) {
		lanes = append(lanes, team.Lane(fmt.Sprintf("bursts-%d", index), func(v *varied.Client) {
			c := &client{Client: v, shared: all, index: index}
			c.run()
		}))
	}
	return lanes
}

func (c *client) run() {
	if c.index == 0 {
		c.hasTopic = c.Ensure(c.topic, Clients, c.Safe()...)
	}
	if !c.awaitOthers() || !c.hasTopic {
		return
	}
	for ; !c.LoadOver(); c.pass++ {
		for _, f := range familiesOf(c.Config) {
			for _, first := range f.bursts {
				located := !c.LoadOver() && f.locate(c)
				if c.awaitOthers() && located {
					c.burst(f, first)
				}
			}
			// Servers also race when they accept and close connections.
			if live, is := c.Client.Client.(interface{ HangUp() }); is {
				live.HangUp()
			}
		}
	}
}

// awaitOthers returns at the same instant in all clients, and reports whether the load goes on.
func (c *client) awaitOthers() bool {
	c.barriers++
	c.arrivals++
	if c.arrivals == c.barriers*Clients {
		c.start = c.Now() + int64(c.Every)
	}
	for !c.LoadOver() {
		left := time.Duration(c.start - c.Now())
		switch {
		case c.arrivals < c.barriers*Clients:
			c.Sleep(poll)
		case left > 0:
			c.Sleep(min(left, 5*poll))
		default:
			return true
		}
	}
	return false
}

// burst sends requests without a pause. It goes on after error codes, which may announce a crash.
func (c *client) burst(f family, send request) {
	for i := 0; i < 2*f.repeats && !c.LoadOver(); i++ {
		if i >= f.repeats {
			send = gen.Pick(c.Rand, f.mixed...)
		}
		err := send(c)
		if err != nil && !errors.Is(err, varied.ErrUnserved) {
			return
		}
	}
}

// object numbers the partition, group, id or topic that the client uses. In every other pass all
// clients use the same one.
func (c *client) object() int32 {
	if c.pass%2 == 0 {
		return int32(c.pass / 2 % Clients)
	}
	return c.index
}

func (c *client) nameOf(kind string) string {
	return fmt.Sprintf("%s-%s-%d", c.topic, kind, c.object())
}

// send leaves the response to the recorded traffic.
func (c *client) send(req kmsg.Request) error {
	_, err := c.Ask(c.node, req, timeout)
	return err
}
