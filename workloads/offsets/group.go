package offsets

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/workload"
)

// group has one request under way at a time.
type group struct {
	*actor
	number  int // from 1
	name    string
	roaming bool

	coordinator atomic.Int32 // where it commits, or nobody; its busy readers go there too
	lookups     int
}

func (g *group) client() string { return fmt.Sprintf("offsets-%d", g.number) }

// run commits until ctx ends. It reads each acknowledged commit back before the next one, which
// would hide its loss.
func (g *group) run(ctx context.Context, b *brokers) {
	rest := g.Every * time.Duration(g.number-1) / time.Duration(g.Groups) // spreads the groups
	for n := int64(1); workload.Sleep(ctx, rest); n++ {
		if g.coordinator.Load() == nobody {
			g.coordinator.Store(g.find(ctx))
		}
		began := time.Now()
		if g.commit(ctx, b, n) {
			g.readBack(ctx, b)
		}
		// It keeps its place among the others, also after all have waited for the same outage.
		rest = g.Every - time.Since(began)%g.Every
	}
}

// offsetLimits are the highest exact numbers of an int64, an int32, a uint32 and a float64.
var offsetLimits = []int64{math.MaxInt64, math.MaxInt32, math.MaxUint32, 1 << 53}

// offset is that of the group's nth commit. An aged group counts through one of the limits again
// and again, so that faults meet it there. A group may go back: the metadata tells commits apart.
func (g *group) offset(n int64) int64 {
	if !g.Aged {
		return n
	}
	const span = 5
	limit := offsetLimits[(g.number-1)%len(offsetLimits)]
	highest := min(limit, math.MaxInt64-span/2) + span/2
	return highest - (span - 1) + n%span
}

// commit sends the group's nth commit once, and reports whether a partition's was acknowledged.
func (g *group) commit(ctx context.Context, b *brokers, n int64) bool {
	node := g.coordinator.Load()
	if node == nobody {
		return false
	}
	req := commitRequest(g.name, g.topic, g.offset(n), fmt.Sprintf("%d.%d", g.number, n))
	resp, successor := g.send(ctx, b, node, req, g.roaming)
	some, all := acknowledged(resp)
	if !all {
		g.coordinator.Store(successor)
	}
	return some
}

// readBack fetches the group's stable offsets where the brokers say that its coordinator is now. It
// tries until it has them, and returns false if ctx ends first.
func (g *group) readBack(ctx context.Context, b *brokers) bool {
	for node := g.find(ctx); node != nobody; {
		resp, successor := g.send(ctx, b, node, stableFetch(g.name, g.topic), true)
		if fetched(resp) {
			return true
		}
		if node = successor; node == nobody && workload.Sleep(ctx, backoff) {
			node = g.find(ctx)
		}
	}
	return false
}

// send returns the answer of a node, nil without one. If roam is set, it gives up as soon as a
// broker names another coordinator, and returns that successor.
func (g *group) send(ctx context.Context, b *brokers, node int32, req kmsg.Request, roam bool) (resp kmsg.Response, successor int32) {
	ctx, cancel := context.WithTimeout(ctx, g.Wait)
	defer cancel()
	answer := make(chan kmsg.Response, 1)
	go func() {
		resp, err := b.node(node).Request(ctx, req)
		if err != nil {
			resp = nil
		}
		answer <- resp
	}()
	for roam {
		select {
		case resp := <-answer:
			return resp, nobody
		case <-time.After(lookAgain):
		}
		if named := g.lookUp(ctx); named != nobody && named != node {
			cancel()
			defer b.hangUp()
			return <-answer, named
		}
	}
	return <-answer, nobody
}

// find asks the brokers in turn until one names a coordinator. It returns nobody if ctx ends.
func (g *group) find(ctx context.Context) int32 {
	for {
		if node := g.lookUp(ctx); node != nobody || !workload.Sleep(ctx, backoff) {
			return node
		}
	}
}

// lookUp returns whom one broker names as the coordinator, or nobody. A broker that is cut off
// names an old coordinator, so each call asks the next.
func (g *group) lookUp(ctx context.Context) int32 {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	g.lookups++
	ids := g.finder.ids
	broker := g.finder.node(ids[(g.number+g.lookups)%len(ids)])
	r := router.Router{Brokers: ids}
	r.ToAny = func(req kmsg.Request) (kmsg.Response, error) { return broker.Request(ctx, req) }
	node, err := r.CoordinatorOf(request.OfGroup, g.name)
	if err != nil {
		return nobody
	}
	return node
}
