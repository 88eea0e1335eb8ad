package searched

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
	"soak/servers"
)

// closeWithin is how long nodes have to end. Their data is of no use, so they may be killed.
const closeWithin = 20 * time.Second

// NewCluster is a driver's constructor.
type NewCluster func(servers.Config) (chaos.Cluster, error)

// Nodes are processes or containers without load or a run folder, of which only a crash is noticed.
// They implement probe.Nodes. Close removes them, also after Start has failed.
type Nodes struct {
	New     NewCluster
	Config  servers.Config // its Sink is replaced
	Refused func(error)    // as in roster.Fence

	fence    atomic.Pointer[roster.Fence]
	cluster  chaos.Cluster // nil: none is to be removed
	running  context.Context
	samples  *samples
	restarts int
}

// Start returns the addresses for clients once the nodes run. They need not serve yet.
func (n *Nodes) Start(ctx context.Context) (addrs []string, err error) {
	running, end := context.WithCancelCause(context.Background())
	n.samples = newSamples(n.Config)
	n.running, n.Config.Sink = running, firstEnd{end, n.samples}
	c, err := n.New(n.Config)
	if err != nil {
		return nil, err
	}
	n.cluster = c
	if err := c.Start(ctx); err != nil {
		return nil, err
	}
	n.fence.Store(&roster.Fence{Cluster: c, Nodes: n.Config.Nodes, Gateway: n.Config.Gateway() != 0, Limit: n.Config.Profile().Client, Refused: n.Refused})
	for node := range int32(n.Config.Nodes) {
		addrs = append(addrs, c.Addr(node+1))
	}
	return slices.Compact(addrs), nil // a gateway has one address for all
}

// Dial connects a client to the present nodes, and to nothing else.
func (n *Nodes) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return n.fence.Load().Dial(nil)(ctx, network, addr)
}

// quickDial is Dial for the present nodes. It saves a socket if the driver can.
func (n *Nodes) quickDial() tap.Dial {
	driver, hasOwn := n.cluster.(interface {
		DialContext(ctx context.Context, network, addr string) (net.Conn, error)
	})
	if !hasOwn {
		return n.Dial
	}
	return n.fence.Load().Dial(driver.DialContext)
}

// Close removes the nodes, even if ctx has ended.
func (n *Nodes) Close(ctx context.Context) error {
	c := n.cluster
	if n.cluster = nil; c == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeWithin)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		return fmt.Errorf("removing the nodes: %w", err)
	}
	return nil
}

// Running ends when a node does by itself. Its cause has the end of that node's log.
func (n *Nodes) Running() context.Context { return n.running }

// Restart replaces the nodes by empty ones after a crash, and keeps their logs in logs/crash-N.
func (n *Nodes) Restart(ctx context.Context) ([]string, error) { return n.replace(ctx, "crash") }

func (n *Nodes) replace(ctx context.Context, why string) ([]string, error) {
	if err := n.Close(ctx); err != nil {
		return nil, err
	}
	n.restarts++
	logs := filepath.Join(n.Config.Dir, "logs")
	kept := filepath.Join(logs, fmt.Sprint(why, "-", n.restarts))
	files, err := os.ReadDir(logs)
	err = errors.Join(err, os.Mkdir(kept, 0o755))
	for _, f := range files {
		if !f.IsDir() {
			err = errors.Join(err, os.Rename(filepath.Join(logs, f.Name()), filepath.Join(kept, f.Name())))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("keeping the logs of the %s: %w", why, err)
	}
	return n.Start(ctx)
}

// firstEnd is the sink of nodes that nobody judges by their events. It waits for one to end.
type firstEnd struct {
	end     context.CancelCauseFunc
	samples *samples
}

func (s firstEnd) Event(e history.Event) {
	if l, is := e.Body.(*history.LogLine); is && l.What == "tail" {
		s.end(fmt.Errorf("the log of n%d ends: %s", l.Of, l.Line))
	}
}

func (s firstEnd) Stats(m history.NodeMetric) { s.samples.add(m) }
