package searched

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"soak/chaos"
	"soak/internal/concurrent"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
	"soak/protocol/search"
	"soak/servers"
)

const (
	// stopWithin bounds a graceful shutdown, and then the kill.
	stopWithin = 30 * time.Second
	// withoutQuorum is how long a graceful shutdown may go on once most nodes have ended. A broker of
	// Kafka would wait minutes for a controller that is gone.
	withoutQuorum = 3 * time.Second
)

// Real is nodes of any server. Dedicated controllers and companions are never stopped, since no
// fault hits them. A gateway that hides its brokers is one broker, which stands for all nodes.
type Real struct {
	nodes Nodes
	shown atomic.Pointer[layout]

	down   map[int32]int // by node: the fault whose healing starts it
	faults atomic.Int32  // the last one's id

	hasStopped bool // serving, so their threads were dumped
}

var _ search.Cluster = (*Real)(nil)

// layout is how one set of nodes looks to clients. It never changes.
type layout struct {
	brokers map[int32]broker
	dial    tap.Dial
	running context.Context // Nodes.Running
	can     chaos.Capabilities
}

type broker struct {
	addr  string
	nodes []int32
}

// Start returns when each broker lists all brokers. The caller closes the result; after an error
// nothing is left.
func Start(ctx context.Context, newCluster NewCluster, cfg servers.Config) (*Real, error) {
	r := &Real{nodes: Nodes{New: newCluster, Config: cfg}}
	_, err := r.nodes.Start(ctx)
	if err == nil {
		err = r.meet(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, r.Close(ctx))
	}
	return r, nil
}

// Close removes the nodes, even if ctx has ended.
func (r *Real) Close(ctx context.Context) error { return r.nodes.Close(ctx) }

// Renew implements search.Cluster. The old logs go to logs/stop-N, logs/crash-N or
// logs/renewal-N.
func (r *Real) Renew(ctx context.Context) error {
	why := "renewal"
	switch {
	case r.hasStopped:
		why = "stop"
	case r.Crashed() != nil:
		why = "crash"
	}
	r.hasStopped = false
	if _, err := r.nodes.replace(ctx, why); err != nil {
		return err
	}
	return r.meet(ctx)
}

// untilCrash ends with ctx, or when a node crashes: the others may wait for it in vain.
func (r *Real) untilCrash(ctx context.Context) (context.Context, context.CancelFunc) {
	return chaos.Until(ctx, r.nodes.running.Done())
}

// meet learns the layout of new nodes.
func (r *Real) meet(ctx context.Context) error {
	ctx, cancel := r.untilCrash(ctx)
	defer cancel()
	l := &layout{brokers: map[int32]broker{}, dial: r.nodes.quickDial(), running: r.nodes.running, can: r.nodes.cluster.Capabilities()}
	if err := l.find(ctx, r.nodes.cluster, r.nodes.Config); err != nil {
		return cmp.Or(context.Cause(l.running), err)
	}
	if err := r.nodes.fence.Load().Verify(ctx); err != nil {
		return err
	}
	r.down = map[int32]int{}
	r.shown.Store(l)
	return nil
}

func (l *layout) find(ctx context.Context, c chaos.Cluster, cfg servers.Config) error {
	ask, gateway := roster.AskingUpTo(cfg.Profile().Client, l.dial), cfg.Gateway() != 0
	nodes := roster.NodesOf(c, cfg.Nodes, gateway)
	if gateway && !roster.Shows(ctx, ask, c.Addr(1), nodes) {
		listed, err := ask(ctx, c.Addr(1))
		if len(listed) == 0 {
			return errors.Join(errors.New("the gateway lists no broker"), err)
		}
		l.brokers[slices.Min(slices.Collect(maps.Keys(listed)))] = broker{c.Addr(1), numbers(cfg.Nodes)}
		return nil
	}
	if nodes == nil {
		return roster.ErrOnePort
	}
	ids, err := roster.Meet(ctx, ask, nodes, roster.MeetTime)
	if err != nil {
		return err
	}
	addr := c.Addr
	if gateway {
		ports, err := roster.AwaitPorts(ctx, ask, c.Addr(1), nodes, ids)
		if err != nil {
			return err
		}
		addr, l.dial = func(node int32) string { return ports.Addrs[node-1] }, ports.Dial(l.dial)
	}
	for i, n := range nodes {
		if _, err := ask(ctx, addr(n.Number)); err != nil { // Meet passes over a silent node
			return fmt.Errorf("n%d does not answer Metadata: %w", n.Number, err)
		}
		l.brokers[ids[i]] = broker{addr(n.Number), []int32{n.Number}}
	}
	return nil
}

// Brokers implements search.Cluster.
func (r *Real) Brokers() []int32 { return slices.Sorted(maps.Keys(r.shown.Load().brokers)) }

// Replicas is for search.Options. With more than three, nothing new would happen.
func (r *Real) Replicas() int {
	const most = 3
	return min(len(r.Brokers()), most, cmp.Or(r.nodes.Config.Profile().Replication, most))
}

// Restarts is for search.Options: the driver can kill and stop these nodes, and start them again.
func (r *Real) Restarts() bool {
	if p := r.nodes.Config.Server; p != nil && p.InMemory {
		return false
	}
	can := r.shown.Load().can
	return can.Has(chaos.Kill) && can.Has(chaos.Stop)
}

// Outages is for search.Options: a majority and two replicas are left when one broker is down.
func (r *Real) Outages() bool { return r.Restarts() && r.Replicas() >= 3 }

func (l *layout) broker(id int32) (broker, error) {
	b, known := l.brokers[id]
	if !known {
		return b, fmt.Errorf("the server has no broker %d", id)
	}
	return b, nil
}

// Stop implements search.Cluster. A node that takes too long for a graceful shutdown is killed.
func (r *Real) Stop(ctx context.Context, kill bool, brokers ...int32) error {
	if len(brokers) == 0 {
		brokers = r.Brokers()
	}
	var nodes []int32
	for _, id := range brokers {
		b, err := r.shown.Load().broker(id)
		if err != nil {
			return err
		}
		nodes = append(nodes, b.nodes...)
	}
	graceful, force := context.WithTimeout(ctx, stopWithin)
	defer force()
	kind := chaos.Stop
	if kill {
		kind = chaos.Kill
	}
	var ended atomic.Int32
	var ends []func() error
	for _, node := range nodes {
		if r.down[node] != 0 {
			ended.Add(1)
			continue
		}
		fault := r.fault(kind, node)
		r.down[node] = fault.ID
		ends = append(ends, func() error {
			if _, err := r.nodes.cluster.Inject(graceful, fault); err != nil {
				return r.ensureEnd(ctx, node)
			}
			if cfg := r.nodes.Config; cfg.Controllers == 0 && 2*int(ended.Add(1)) >= cfg.Nodes {
				time.AfterFunc(withoutQuorum, force)
			}
			return nil
		})
	}
	return concurrent.All(ends)
}

func (r *Real) fault(kind string, node int32) chaos.Spec {
	return chaos.Spec{ID: int(r.faults.Add(1)), Kind: kind, Nodes: []int32{node}}
}

// ensureEnd kills a node that has not ended as it was asked to. It may have ended in another way.
func (r *Real) ensureEnd(ctx context.Context, node int32) error {
	ctx, cancel := context.WithTimeout(ctx, stopWithin)
	defer cancel()
	fault := r.fault(chaos.Kill, node)
	_, err := r.nodes.cluster.Inject(ctx, fault)
	if _, stillUp := r.nodes.cluster.Probe(ctx, fault.ID); stillUp != nil {
		return cmp.Or(err, stillUp)
	}
	return nil
}

// Start implements search.Cluster. Nodes start side by side, as each may wait for the others.
func (r *Real) Start(ctx context.Context) error {
	ctx, cancel := r.untilCrash(ctx)
	defer cancel()
	var starts []func() error
	for _, fault := range r.down {
		starts = append(starts, func() error {
			_, err := r.nodes.cluster.Heal(ctx, fault)
			return err
		})
	}
	clear(r.down)
	if err := concurrent.All(starts); r.Crashed() == nil {
		return err
	}
	return nil // a node that refuses its data has crashed, which is a finding and no error
}

// Crashed implements search.Cluster.
func (r *Real) Crashed() error { return context.Cause(r.shown.Load().running) }

// Virtual implements search.Cluster.
func (*Real) Virtual() bool { return false }

// Now implements search.Cluster.
func (*Real) Now() time.Time { return time.Now() }

// Sleep implements search.Cluster.
func (*Real) Sleep(ctx context.Context, d time.Duration) {
	_ = concurrent.Sleep(ctx, d) // the caller sees the end of its context
}

// Dial implements search.Cluster. Nodes that Soak starts ask for no login.
func (r *Real) Dial(ctx context.Context, id int32) (search.Conn, error) {
	l := r.shown.Load()
	b, err := l.broker(id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, socketLimit)
	defer cancel()
	c, err := l.dial(ctx, "tcp", b.addr)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", search.ErrClosed, err)
	}
	return &realConn{socket: c}, nil
}
