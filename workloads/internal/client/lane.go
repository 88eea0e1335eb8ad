package client

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/gen"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// shortTimeout is that of impatient requests. It is below the timeouts of servers.
	shortTimeout = time.Second
	// setupPause lies between two tries to learn the versions, or to create a topic.
	setupPause = 250 * time.Millisecond
	// retryPause lies between two tries of Retry.
	retryPause = 100 * time.Millisecond
)

// Team is what the lanes of a workload share.
type Team struct {
	lane.Site
	// Patience is the timeout of most requests. Above the server's own, it lets a client see what
	// the server says when it gives up.
	Patience time.Duration

	served map[int16]*versionRange // by request key; nil until a node has listed them
	silent map[int32]bool          // nodes that did not answer their last request
}

type versionRange struct{ oldest, newest int16 }

// Client is one lane of a team.
type Client struct {
	lane.Client
	*Team
	router.Router
	Name string
	Rand *gen.Rand

	// AnyNode chooses the node for a request that every node can answer.
	AnyNode func() int32
	// ShortTimeout is the timeout of such a request.
	ShortTimeout func() time.Duration
}

// Lane makes a lane that waits until the server is warm and has listed its versions. Then it calls
// run, unless the load is over by then.
func (t *Team) Lane(name string, run func(*Client)) lane.Lane {
	return lane.Lane{Client: name, Run: func(transport lane.Client) {
		c := t.NewClient(name, transport)
		loading := lane.Rest(c, t.WarmUp())
		for loading && !c.learnVersions() {
			loading = c.Rest(setupPause)
		}
		if loading {
			run(c)
		}
	}}
}

// NewClient makes a client with random nodes and versions. Most workloads call Lane instead. One
// that calls NewClient must replace Router.Version, as nobody learns the server's versions.
func (t *Team) NewClient(name string, transport lane.Client) *Client {
	c := &Client{
		Client: transport,
		Team:   t,
		Name:   name,
		Rand:   t.Rand(name),
	}
	c.AnyNode = c.randomNode
	c.ShortTimeout = func() time.Duration { return t.Stretch(shortTimeout) }
	c.Router = router.Router{Brokers: t.Nodes, Version: c.randomVersion, DecoyKey: true}
	c.ToAny = func(req kmsg.Request) (kmsg.Response, error) {
		return c.Ask(c.AnyNode(), req, c.ShortTimeout())
	}
	return c
}

// learnVersions asks any node which versions it serves, unless the team knows that already. It
// reports whether the team knows it afterwards.
func (c *Client) learnVersions() bool {
	if c.served != nil {
		return true
	}
	resp, err := Send[kmsg.ApiVersionsResponse](c, c.AnyNode(), request.APIVersions(3), c.ShortTimeout())
	if c.served != nil { // another lane has learned them meanwhile
		return true
	}
	if err != nil || resp.ErrorCode != 0 {
		return false
	}
	c.served = map[int16]*versionRange{}
	offered := request.Offered(resp)
	for _, listed := range resp.ApiKeys {
		if versions, isOffered := offered[kmsg.Key(listed.ApiKey)]; isOffered {
			c.served[listed.ApiKey] = &versionRange{versions[0], versions[1]}
		}
	}
	return true
}

// Serves reports whether the server knows all these requests.
func (t *Team) Serves(keys ...kmsg.Key) bool {
	return !slices.ContainsFunc(keys, func(k kmsg.Key) bool { return t.served[int16(k)] == nil })
}

// Silent reports whether a node has left the team's last request to it unanswered.
func (t *Team) Silent(node int32) bool { return t.silent[node] }

// Ask sends a request once, and notes for the team whether the node has answered.
func (c *Client) Ask(node int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error) {
	wanted := req.GetVersion()
	if wanted < 0 {
		return nil, ErrUnserved
	}
	resp, err := c.Client.Ask(node, req, timeout)
	if c.silent == nil {
		c.silent = map[int32]bool{}
	}
	c.silent[node] = err != nil

	// A scenario may limit the clients' versions. Then the transport has lowered the request's, and
	// the team should not draw a newer one again.
	sent, served := req.GetVersion(), c.served[req.Key()]
	if sent < wanted && served != nil {
		served.newest = min(served.newest, sent)
	}
	return resp, err
}

// randomNode draws a node. It draws up to twice more, to avoid one that is silent.
func (c *Client) randomNode() int32 {
	node := gen.Pick(c.Rand, c.Nodes...)
	for redraws := 0; redraws < 2 && c.Silent(node); redraws++ {
		node = gen.Pick(c.Rand, c.Nodes...)
	}
	return node
}

// randomVersion draws a version between two bounds that the server knows. Every third request gets
// the newest. It returns -1 if there is none, and Ask refuses that.
func (c *Client) randomVersion(key kmsg.Key, oldest, newest int16) int16 {
	served := c.served[int16(key)]
	if served == nil || served.newest < oldest || newest < served.oldest {
		return -1
	}
	oldest = max(oldest, served.oldest)
	newest = min(newest, served.newest)
	if c.Rand.OneIn(3) {
		return newest
	}
	return int16(c.Rand.Between(int(oldest), int(newest)))
}

// Retry repeats a step until it succeeds, or the team's patience or the load ends. It returns the
// last error.
func (c *Client) Retry(step func() error) error {
	deadline := c.Now() + int64(c.Patience)
	for {
		err := step()
		if err == nil || c.Now() > deadline || !lane.Rest(c, retryPause) {
			return err
		}
	}
}

// RandomTimeout draws the client's timeout of a request: every fourth is short.
func (c *Client) RandomTimeout() time.Duration {
	if c.Rand.OneIn(4) {
		return c.ShortTimeout()
	}
	return max(c.Patience, c.ShortTimeout())
}

// ServerTimeout draws the timeout to write into a request, in ms. The client waits longer.
func (c *Client) ServerTimeout(clientTimeout time.Duration) int32 {
	drawn := c.Stretch(gen.Pick(c.Rand, shortTimeout, 3*shortTimeout))
	return protocol.TimeoutMillis(min(clientTimeout, drawn))
}

// Rest sleeps for about d, and reports whether the load goes on.
func (c *Client) Rest(d time.Duration) bool { return lane.Rest(c, lane.Around(c.Rand, d)) }

// Succeed records an operation as a success that is over now.
func (c *Client) Succeed(op *history.Operation, p history.Payload) {
	op.Outcome, op.Error = history.OK, ""
	op.Tagged = history.Tag(p)
	lane.End(c, op)
}
