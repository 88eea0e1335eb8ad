package client

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Transport carries a client's requests, over real connections or in the simulator.
type Transport interface {
	// Ask sends a request once. Without an error, the response has the request's type.
	Ask(node int32, req kmsg.Request, timeout time.Duration) (kmsg.Response, error)
	// Now is the time in nanoseconds.
	Now() int64
}

// Unlimited is the StaleLimit of a client that never goes back to an older leader epoch.
const Unlimited = math.MaxInt

// Policy holds the choices in which clients differ.
type Policy struct {
	// AnyNode chooses the node for a request that every node can answer.
	AnyNode func() int32
	// ShortTimeout is the timeout of such a request.
	ShortTimeout func() time.Duration
	// Version chooses a request's version between two bounds. It returns -1 if there is none.
	Version func(key kmsg.Key, oldest, newest int16) int16
	// Backoff pauses after a failed try, and reports whether to try again. Tries count from 0.
	Backoff func(try int, elapsed time.Duration) bool

	// StaleLimit is how many responses in a row are ignored for naming an older leader epoch.
	StaleLimit int
	// DecoyKey makes FindCoordinator ask for another key first, in the versions that take several.
	DecoyKey bool
}

// Router finds leaders and coordinators, and retries. Its callers keep what it has found.
type Router struct {
	Policy
	transport Transport
	brokers   []int32
	racks     map[int32]string
}

// NewRouter makes a router that accepts only these brokers as leaders and coordinators.
func NewRouter(transport Transport, brokers []int32, policy Policy) Router {
	return Router{Policy: policy, transport: transport, brokers: brokers}
}

// ToAny sends a request once, to the node that the policy chooses.
func (r *Router) ToAny(req kmsg.Request) (kmsg.Response, error) {
	return r.transport.Ask(r.AnyNode(), req, r.ShortTimeout())
}

// Retry repeats a step until it succeeds, or the policy gives up. It returns the last error.
func (r *Router) Retry(step func() error) error {
	began := r.transport.Now()
	for try := 0; ; try++ {
		err := step()
		if err == nil {
			return nil
		}
		elapsed := time.Duration(r.transport.Now() - began)
		if !r.Backoff(try, elapsed) {
			return err
		}
	}
}

// Send sends a request once, and gives the response its type R. After an error the response is
// empty, not nil, so that the caller may read it first.
func Send[R any, P interface {
	*R
	kmsg.Response
}](t Transport, node int32, req kmsg.Request, timeout time.Duration) (P, error) {
	resp, err := t.Ask(node, req, timeout)
	if err != nil {
		return new(R), err
	}
	return resp.(P), nil
}
