package bursts

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
)

const (
	// clientCount is the size of each burst. The workload's topic has a partition for each client.
	clientCount = 8
	// connectionsPerNode counts three for each client: franz-go opens others to write and to fetch.
	connectionsPerNode = 3 * clientCount

	// repeats is how often a client sends a request in a row. A race needs many tries.
	repeats = 8
	// longestRow is how long it goes on with that.
	longestRow = 2 * time.Second
	// timeout is that of a request which waits for no other client.
	timeout = 4 * time.Second
	// volleyPause lies between the volleys of a burst.
	volleyPause = 20 * time.Millisecond
	// newGroups is after how many the names repeat, so that a long run leaves no pile of groups.
	newGroups = 256
)

// requestSender sends one request to the client's node. An error ends the client's part in
// the burst.
type requestSender func(*burstsClient) error

// family is requests that touch the same state of a server.
type family struct {
	locate  func(*burstsClient) bool // sets the client's node, and reports whether it has
	bursts  []requestSender          // each gets a burst of its own
	repeats int
	volleys int // how often the clients start together in one burst; 0: once
	// mixed are drawn at the end of each burst. Many races are between a reader and a writer.
	mixed []requestSender
}

func familiesOf(config *settings) []family {
	all := []family{ofRecords}
	if config.Groups {
		all = append(all, ofFirstCommits, ofOffsets, ofMembers)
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
	*settings
	topic    string
	hasTopic bool
	written  [clientCount]int64 // the offset of the last acknowledged write to each partition

	arrivals int   // at the barrier, of all clients
	start    int64 // of the next burst
}

type burstsClient struct {
	*client.Client
	*shared
	index    int32
	pass     int // through all families
	barriers int // that it has reached
	volleys  int // so far, of the families that have several
	node     int32
	created  string // a topic that may still exist
}

// Lanes are the clients, which go through the same bursts in step.
func (s *settings) Lanes(site lane.Site) (lanes []lane.Lane) {
	if !site.Real {
		return nil // a simulated node takes one request at a time, so it has no races
	}
	team := &client.Team{Site: site, Patience: timeout}
	all := &shared{settings: s, topic: site.Prefix + "bursts"}
	for index := range int32(clientCount) {
		lanes = append(lanes, team.Lane(fmt.Sprintf("bursts-%d", index), func(v *client.Client) {
			c := &burstsClient{Client: v, shared: all, index: index}
			c.run()
		}))
	}
	return lanes
}

func (c *burstsClient) run() {
	if c.index == 0 {
		c.hasTopic = c.EnsureTopic(c.topic, clientCount, c.SafeConfigs()...)
	}
	if !c.awaitOthers(c.Every) || !c.hasTopic {
		return
	}
	for ; !c.LoadOver(); c.pass++ {
		for _, f := range familiesOf(c.settings) {
			for _, send := range f.bursts {
				c.burst(f, send)
			}
			// Servers also race when they accept and close connections.
			if live, is := c.Client.Client.(interface{ HangUp() }); is {
				live.HangUp()
			}
		}
	}
}

// burst sends one type of request, and then the family's mix. A client whose node has failed still
// comes to each barrier, as the others count on it.
func (c *burstsClient) burst(f family, send requestSender) {
	responds, pause := true, c.Every
	for range max(f.volleys, 1) {
		responds = responds && !c.LoadOver() && f.locate(c)
		responds = c.awaitOthers(pause) && responds && c.repeat(f.repeats, send)
		pause = volleyPause
		if f.volleys > 0 {
			c.volleys++
		}
	}
	if responds && f.mixed != nil {
		c.repeat(f.repeats, f.mixed...)
	}
}

// awaitOthers returns at the same instant in all clients, a pause after the last has called it. It
// reports whether the load goes on.
func (c *burstsClient) awaitOthers(pause time.Duration) bool {
	const longestSleep = 100 * time.Millisecond // to see the end of the load
	c.barriers++
	c.arrivals++
	if c.arrivals == c.barriers*clientCount {
		c.start = c.Now() + int64(pause)
	}
	for !c.LoadOver() {
		left := time.Duration(c.start - c.Now())
		switch {
		case c.arrivals < c.barriers*clientCount:
			c.Sleep(min(pause/2, longestSleep))
		case left > 0:
			c.Sleep(min(left, longestSleep))
		default:
			return true
		}
	}
	return false
}

// repeat draws from the requests, and reports whether the node still responds. It goes on after
// error codes, which may announce a crash. A slow node gets fewer requests.
func (c *burstsClient) repeat(times int, requests ...requestSender) bool {
	end := c.Now() + int64(longestRow)
	for i := 0; i < times && c.Now() < end && !c.LoadOver(); i++ {
		err := gen.Pick(c.Rand, requests...)(c)
		if err != nil && !errors.Is(err, client.ErrUnserved) {
			return false
		}
	}
	return true
}

// object numbers the partition, group, id or topic that the client uses. In every other pass all
// clients use the same one.
func (c *burstsClient) object() int32 {
	if c.pass%2 == 0 {
		return int32(c.pass / 2 % clientCount)
	}
	return c.index
}

func (c *burstsClient) nameOf(kind string) string {
	if kind == newGroup {
		return fmt.Sprintf("%s-%s-%d", c.topic, kind, c.volleys%newGroups)
	}
	return fmt.Sprintf("%s-%s-%d", c.topic, kind, c.object())
}

// send leaves the response to the recorded traffic.
func (c *burstsClient) send(req kmsg.Request) error {
	_, err := c.Ask(c.node, req, timeout)
	return err
}
