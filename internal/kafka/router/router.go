// Package router finds the leaders of partitions and the coordinators of groups and transactions,
// for clients that send single requests. It runs on real and on simulated clusters, so it must have
// no clock and no goroutine. Each look-up is one request: the client decides when to try again.
//
//	r := router.Router{ToAny: send, Brokers: []int32{1, 2, 3}}
//	node, err := r.CoordinatorOf(request.OfGroup, "billing")
package router

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Unlimited is the StaleLimit of a client that never goes back to an older leader epoch.
const Unlimited = math.MaxInt

// Router looks up leaders and coordinators. Its callers keep what it has found.
type Router struct {
	// ToAny sends a request once, to a broker that the client chooses. It leaves the version that
	// was sent in the request. Without an error, the response has the request's type.
	ToAny func(kmsg.Request) (kmsg.Response, error)
	// Brokers are the only nodes that count as leaders and coordinators. If it is nil, all do.
	Brokers []int32
	// Version chooses a request's version between two bounds, or returns -1 if there is none. If
	// it is nil, ToAny chooses the version of FindCoordinator.
	Version func(key kmsg.Key, oldest, newest int16) int16

	// StaleLimit is how many responses in a row are ignored for naming an older leader epoch.
	StaleLimit int
	// DecoyKey makes FindCoordinator ask for another key first, in the versions that take several.
	DecoyKey bool

	racks map[int32]string
}

// NotFound says what a response without an error has lacked. A later look-up may find it.
type NotFound string

func (e NotFound) Error() string { return string(e) }

// checkBroker returns an error unless the node is a broker of the cluster.
func (r *Router) checkBroker(node int32) error {
	if node < 0 || (r.Brokers != nil && !slices.Contains(r.Brokers, node)) {
		return NotFound("no broker is in charge")
	}
	return nil
}
