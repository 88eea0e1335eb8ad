// Package varied makes a lane's requests as varied as those of real clients: each gets a version
// and a timeout of its own. The scripted workloads call it. It must not judge.
package varied

import (
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// haste is the timeout of impatient requests. It is below those of servers.
const haste = time.Second

// ErrUnserved says that the server knows no fitting version of a request.
var ErrUnserved = lane.Unsent(errors.New("the server does not know the request"))

// Client is one lane.
type Client struct {
	lane.Client
	*Team
	Name string
	Rand *gen.Rand
}

// Team is what the lanes of a workload share.
type Team struct {
	lane.Site
	// Patience is the timeout of most requests. Above the server's own, it lets a client see what
	// the server says when it gives up.
	Patience time.Duration

	served map[int16]*span // by key; nil until a node has told
	silent map[int32]bool  // nodes that did not answer their last request
}

type span struct{ oldest, newest int16 }

// Lane runs a client once the server is warm and has told its versions.
func (t *Team) Lane(name string, run func(*Client)) lane.Lane {
	return lane.Lane{Client: name, Run: func(lc lane.Client) {
		c := &Client{Client: lc, Team: t, Name: name, Rand: t.Site.Rand(name)}
		for going := lane.Rest(c, t.WarmUp()); going; going = c.Rest(haste / 4) {
			if t.served != nil || c.learnVersions() {
				run(c)
				return
			}
		}
	}}
}

func (c *Client) learnVersions() bool {
	resp, err := c.Ask(c.AnyNode(), request.APIVersions(3), c.Hasty())
	if r, ok := resp.(*kmsg.ApiVersionsResponse); err == nil && ok && r.ErrorCode == 0 && c.served == nil {
		c.served = map[int16]*span{}
		for _, k := range r.ApiKeys {
			c.served[k.ApiKey] = &span{k.MinVersion, k.MaxVersion}
		}
	}
	return c.served != nil
}

// Version draws one that the server knows, between two bounds: the newest for every third request.
// It is -1 if there is none, and Send refuses that.
func (c *Client) Version(key kmsg.Key, oldest, newest int16) int16 {
	s := c.served[int16(key)]
	if s == nil || s.newest < oldest || newest < s.oldest {
		return -1
	}
	oldest, newest = max(oldest, s.oldest), min(newest, s.newest)
	if c.Rand.OneIn(3) {
		return newest
	}
	return int16(c.Rand.Between(int(oldest), int(newest)))
}

// Serves reports whether the server knows all these requests.
func (c *Client) Serves(keys ...kmsg.Key) bool {
	return !slices.ContainsFunc(keys, func(k kmsg.Key) bool { return c.served[int16(k)] == nil })
}

// Hasty is the timeout of a request that any node can answer.
func (c *Client) Hasty() time.Duration { return c.Stretch(haste) }

// Wait draws a timeout.
func (c *Client) Wait() time.Duration {
	if c.Rand.OneIn(4) {
		return c.Hasty()
	}
	return max(c.Patience, c.Hasty())
}

// ServerTimeout draws the timeout to write into a request, in ms. The client waits longer.
func (c *Client) ServerTimeout(wait time.Duration) int32 {
	return protocol.TimeoutMillis(min(wait, c.Stretch(gen.Pick(c.Rand, haste, 3*haste))))
}

// Rest sleeps for about d, and reports whether the load goes on.
func (c *Client) Rest(d time.Duration) bool { return lane.Rest(c, lane.Around(c.Rand, d)) }

// Ask notes which nodes are silent, and which versions a scenario's limit on clients rules out.
func (c *Client) Ask(node int32, req kmsg.Request, wait time.Duration) (kmsg.Response, error) {
	version := req.GetVersion()
	if version < 0 {
		return nil, ErrUnserved
	}
	resp, err := c.Client.Ask(node, req, wait)
	if c.silent == nil {
		c.silent = map[int32]bool{}
	}
	c.silent[node] = err != nil
	if s := c.served[req.Key()]; s != nil && req.GetVersion() < version {
		s.newest = min(s.newest, req.GetVersion())
	}
	return resp, err
}

// Send is Ask for a caller that knows the type of the response. That is empty after an error.
func Send[R any, P interface {
	*R
	kmsg.Response
}](c *Client, node int32, req kmsg.Request, wait time.Duration) (P, error) {
	resp, err := c.Ask(node, req, wait)
	if err != nil {
		return new(R), err
	}
	return resp.(P), nil
}

// AnyNode draws a node, and seldom one that is silent.
func (c *Client) AnyNode() (node int32) {
	for range 3 {
		if node = gen.Pick(c.Rand, c.Nodes...); !c.silent[node] {
			break
		}
	}
	return node
}

// Code is the error of a code, nil for 0.
func Code(code int16) error {
	if code == protocol.CodeNone {
		return nil
	}
	return &protocol.BrokerError{Code: code}
}
