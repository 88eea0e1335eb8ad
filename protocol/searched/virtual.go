package searched

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/core"
	"soak/internal/kafka/request"
	"soak/internal/node/vfs"
	"soak/protocol/internal/rawconn"
	"soak/protocol/search"
)

// Shape says what an embedded cluster is.
type Shape struct {
	Brokers int // 1 to 9; their ids count from 1
	Seed    uint64
	Bugs    bugs.Set
	Now     time.Time // on the nodes' clocks when they first start; zero: the start of 2025

	// Exact makes one seed repeat bit for bit. Raft draws from crypto/rand.Reader, so that is
	// replaced while a node works, and no other goroutine may use it or another Virtual meanwhile.
	Exact bool
	// UnderTest is false for the cluster that a server is compared with.
	UnderTest bool
}

const (
	mostBrokers = 9
	// Each node has one latency between these, for all that reaches it.
	leastLatency, mostLatency = 100 * time.Microsecond, 300 * time.Microsecond
	// virtualLimit bounds a start and a graceful shutdown. Both take about two seconds.
	virtualLimit = time.Minute
)

// Virtual is a cluster of the reference broker in virtual time, without goroutines or sockets.
//
// It does not use package sim, whose nodes report each step to a witness, a run loop and simulated
// clients. With no faults and one latency for each node, a list of arrivals a node is all it needs.
type Virtual struct {
	shape  Shape
	now    int64 // Unix ns
	random *rand.ChaCha8
	spares core.Spares

	nodes    []*node // by id, less one
	lastConn core.ConnID
	crash    error // the first
}

var _ search.Cluster = (*Virtual)(nil)

// Embedded returns a cluster that serves.
func Embedded(s Shape) (*Virtual, error) {
	if s.Brokers < 1 || s.Brokers > mostBrokers {
		return nil, fmt.Errorf("an embedded cluster has 1 to %d brokers, not %d", mostBrokers, s.Brokers)
	}
	if s.Now.IsZero() {
		s.Now = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	var seed [32]byte
	binary.LittleEndian.PutUint64(seed[:], s.Seed)
	v := &Virtual{shape: s, now: s.Now.UnixNano(), random: rand.NewChaCha8(seed)}
	if err := v.Renew(context.Background()); err != nil {
		return nil, err
	}
	return v, nil
}

// Renew implements search.Cluster. It returns when the new nodes serve.
func (v *Virtual) Renew(ctx context.Context) error {
	for _, n := range v.nodes {
		n.end()
	}
	v.nodes, v.crash = nil, nil
	for _, id := range v.Brokers() {
		latency := int64(leastLatency) + int64(v.random.Uint64()%uint64(mostLatency-leastLatency))
		v.nodes = append(v.nodes, &node{of: v, id: id, latency: latency, fs: vfs.NewSim(nil), stopped: true})
	}
	if err := v.Start(ctx); err != nil {
		return err
	}
	for limit := v.now + int64(virtualLimit); !v.serves(ctx); v.Sleep(ctx, 100*time.Millisecond) {
		switch {
		case v.crash != nil:
			return v.crash
		case ctx.Err() != nil:
			return ctx.Err()
		case v.now > limit:
			return fmt.Errorf("%s does not serve after %v", v.name(), virtualLimit)
		}
	}
	return nil
}

// serves reports whether each broker lists all brokers and a controller.
func (v *Virtual) serves(ctx context.Context) bool {
	for _, n := range v.nodes {
		c, err := v.Dial(ctx, n.id)
		if err != nil {
			return false
		}
		resp, _ := exchange(ctx, c, request.InVersion(1, request.Metadata()), time.Second)
		c.Close()
		if m, is := resp.(*kmsg.MetadataResponse); !is || len(m.Brokers) < len(v.nodes) || m.ControllerID < 0 {
			return false
		}
	}
	return true
}

func (v *Virtual) name() string {
	if v.shape.UnderTest {
		return "the server under test"
	}
	return "the embedded reference broker"
}

// Brokers implements search.Cluster.
func (v *Virtual) Brokers() []int32 { return numbers(v.shape.Brokers) }

func (v *Virtual) node(id int32) (*node, error) {
	if id < 1 || int(id) > len(v.nodes) {
		return nil, fmt.Errorf("%s has no broker %d", v.name(), id)
	}
	return v.nodes[id-1], nil
}

// Stop implements search.Cluster. A kill keeps all that was written, as the kernel does.
func (v *Virtual) Stop(ctx context.Context, kill bool, brokers ...int32) error {
	if len(brokers) == 0 {
		brokers = v.Brokers()
	}
	var running []*node
	for _, id := range brokers {
		n, err := v.node(id)
		if err != nil {
			return err
		}
		if n.runs() {
			running = append(running, n)
		}
	}
	if !kill {
		for _, n := range running {
			n.receive(arrival{input: core.Shutdown{}})
		}
		v.pass(ctx, virtualLimit, func() bool { return !slices.ContainsFunc(running, (*node).runs) })
	}
	for _, n := range running {
		if n.runs() {
			n.end()
			n.stopped = true
		}
	}
	return ctx.Err()
}

// Start implements search.Cluster. A node that refuses its data has crashed.
func (v *Virtual) Start(context.Context) error {
	for _, n := range v.nodes {
		if n.stopped {
			n.stopped = false
			v.execute(n, (*node).start)
		}
	}
	return nil
}

// Crashed implements search.Cluster.
func (v *Virtual) Crashed() error { return v.crash }

// Virtual implements search.Cluster.
func (*Virtual) Virtual() bool { return true }

// Now implements search.Cluster.
func (v *Virtual) Now() time.Time { return time.Unix(0, v.now) }

// Sleep implements search.Cluster.
func (v *Virtual) Sleep(ctx context.Context, d time.Duration) {
	v.pass(ctx, d, func() bool { return false })
}

// pass lets the nodes work until done, for d at most.
func (v *Virtual) pass(ctx context.Context, d time.Duration, done func() bool) {
	until := v.now + int64(max(d, 0))
	for !done() && ctx.Err() == nil {
		var next *node
		for _, n := range v.nodes {
			if n.runs() && n.due <= until && (next == nil || n.due < next.due) {
				next = n
			}
		}
		if next == nil {
			v.now = until
			return
		}
		v.now = next.due
		v.execute(next, (*node).turn)
	}
}

// Dial implements search.Cluster.
func (v *Virtual) Dial(_ context.Context, broker int32) (search.Conn, error) {
	n, err := v.node(broker)
	if err != nil {
		return nil, err
	}
	if !n.runs() {
		return nil, fmt.Errorf("%w: broker %d is down", search.ErrClosed, broker)
	}
	v.lastConn++
	c := &virtualConn{id: v.lastConn, to: n}
	n.conns[c.id] = c
	return c, nil
}

type virtualConn struct {
	id       core.ConnID
	to       *node
	requests requests
	arrived  [][]byte // responses
	closed   bool     // by either side
}

func (c *virtualConn) Send(req kmsg.Request) error {
	if c.closed {
		return search.ErrClosed
	}
	c.to.receive(arrival{conn: c.id, request: c.requests.encode(req)[rawconn.SizeBytes:]})
	return nil
}

func (c *virtualConn) Await(ctx context.Context, patience time.Duration) (kmsg.Response, error) {
	c.to.of.pass(ctx, patience, func() bool { return len(c.arrived) > 0 || c.closed })
	switch {
	case len(c.arrived) > 0:
		raw := c.arrived[0][rawconn.SizeBytes:]
		c.arrived = c.arrived[1:]
		return c.requests.settle(func(empty kmsg.Response, correlation int32) error { return rawconn.Decode(empty, correlation, raw) })
	case c.closed:
		return nil, search.ErrClosed
	}
	return nil, search.ErrWaiting
}

func (c *virtualConn) Close() {
	if !c.closed {
		c.to.receive(arrival{conn: c.id})
	}
	c.closed, c.arrived = true, nil
}
