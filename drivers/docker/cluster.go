package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	tcnetwork "github.com/testcontainers/testcontainers-go/network"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ports"
	"soak/internal/concurrent"
	"soak/servers"
)

// Labels of all that the driver makes.
const (
	labelRun   = "soak.run"   // the run's id
	labelOwner = "soak.owner" // the owner domain: whose locks decide
	labelNode  = "soak.node"  // the node's id
	labelPart  = "soak.part"  // "node", "sidecar", "prepare" or "meter"
	labelImage = "soak.image" // "1" on node images
)

// partSidecar is the labelPart of what runs beside nodes.
const partSidecar = "sidecar"

// hostBefore is the host number before that of n1 in the run's network, where there is room. The engine gives out addresses from below
// for the gateway.
const hostBefore = 10

// roomFor says why a subnet is none for so many nodes, nil if it is: it must have an address for each, and one for the gateway.
func roomFor(subnet netip.Prefix, nodes int) error {
	if !subnet.IsValid() || !subnet.Addr().Is4() || hostsOf(subnet) < nodes+1 {
		return fmt.Errorf("the engine chose the subnet %v, want IPv4 with %d addresses (default-address-pools in its daemon.json)", subnet, nodes+1)
	}
	return nil
}

// hostsOf is how many addresses a subnet has, without those of the network itself and of all its hosts.
func hostsOf(subnet netip.Prefix) int { return 1<<(32-subnet.Bits()) - 2 }

// termTime is how long nodes have at Close to end on SIGTERM.
const termTime = 3 * time.Second

// endTime is how long the engine may take to tell of the end of a node that it does not find running.
const endTime = 3 * time.Second

// cluster implements chaos.Cluster.
type cluster struct {
	*faults.Engine
	cfg     servers.Config
	profile servers.Profile
	domain  string
	lock    *owner.Lock // nil where the caller holds it

	engine  *engine
	image   string        // of nodes
	sidecar string        // of sidecars
	watch   *watchProgram // nil unless the nodes' syncs are watched
	subnet  netip.Prefix
	network string      // its name
	clock   *difference // at the start; nil if it is not known
	nodes   []*node     // and companions, after them
	shared  string      // the volume that all of them have; "": none

	unmeasured chaos.Unmeasured

	closing atomic.Bool
	// linksUsed says that a fault has counted packets between nodes.
	linksUsed atomic.Bool
	ended     context.Context // until Close
	end       context.CancelFunc

	trouble  sync.Mutex
	troubles []error // what the engine or a companion did to the run, for Close to say

	mu         sync.Mutex
	started    bool
	linkFaults []*linkFault
	closed     bool
	closeErr   error
}

// New prepares a cluster of containers. It starts nothing, and does not ask the engine: Start does. The lock of
// cfg.RunID is taken unless the caller holds it.
func New(cfg servers.Config) (chaos.Cluster, error) {
	if cfg.Nodes < 1 || cfg.Nodes > 100 {
		return nil, fmt.Errorf("a cluster of %d nodes: want 1 to 100", cfg.Nodes)
	}
	if cfg.Sink == nil || cfg.Dir == "" {
		return nil, errors.New("the docker driver needs a Sink and a Dir")
	}
	if err := owner.ValidID(cfg.RunID); err != nil {
		return nil, err
	}
	if cfg.Logf == nil {
		cfg.Logf = func(string, ...any) {}
	}
	domain, err := owner.Domain()
	if err != nil {
		return nil, err
	}
	c := &cluster{cfg: cfg, profile: cfg.Profile(), domain: domain}
	c.Engine = faults.New(faults.Config{Driver: c, Seed: cfg.Seed, Disks: cfg.DiskFaults, Slow: c.profile.Silent, Disk: c.profile.Disk, Undo: c.cfg.KeepsUndo(), PowerLosses: cfg.PowerLosses, LogDir: c.profile.Extras[servers.ExtraLogDir].Dir})
	if !owner.Alive(cfg.RunID) {
		if c.lock, err = owner.Acquire(cfg.RunID); err != nil {
			return nil, err
		}
	}
	c.ended, c.end = context.WithCancel(context.Background())
	configure(cfg.RunID)
	return c, nil
}

func (c *cluster) Capabilities() chaos.Capabilities { return Capabilities().OnServer(c.profile) }

// Capabilities says what the driver can do where an engine is there.
func Capabilities() chaos.Capabilities {
	return faults.Capabilities()
}

func (c *cluster) Addr(id int32) string {
	if n := c.node(cmp.Or(c.cfg.Gateway(), id)); n != nil {
		return n.clients()
	}
	return ""
}

// OwnAddrs are the published ports, and the addresses for clients inside the network.
func (c *cluster) OwnAddrs() (addrs []string) {
	for _, n := range c.nodes {
		inside := netip.AddrPortFrom(c.address(n.id), uint16(c.profile.Ports[servers.PortClient]))
		addrs = append(addrs, n.clients(), n.port.Addr(), c.ControllerAddr(n.id), inside.String())
	}
	return addrs
}

// ControllerAddr implements chaos.Controlled.
func (c *cluster) ControllerAddr(id int32) string {
	if n := c.node(id); n != nil && n.observed.Number != 0 {
		return n.observed.Addr()
	}
	return ""
}

func (c *cluster) node(id int32) *node {
	if id < 1 || int(id) > len(c.nodes) {
		return nil
	}
	return c.nodes[id-1]
}

// labels of a thing of this run.
func (c *cluster) labels(part string) map[string]string {
	return map[string]string{labelRun: c.cfg.RunID, labelOwner: c.domain, labelPart: part}
}

func (c *cluster) Start(ctx context.Context) (err error) {
	c.mu.Lock()
	if c.started || c.closing.Load() {
		c.mu.Unlock()
		return errors.New("starting the cluster: it has been started or closed before")
	}
	c.started = true
	c.mu.Unlock()

	connectCtx, cancel := bounded(ctx)
	defer cancel()
	if c.engine, err = connect(connectCtx); err != nil {
		return err
	}
	if err := c.chooseImages(ctx); err != nil {
		return err
	}
	if err := c.findWatch(ctx); err != nil {
		return err
	}
	c.setClock(ctx, clockTime)
	if err := c.makeNetwork(ctx); err != nil {
		return fmt.Errorf("making the run's network: %w", err)
	}
	if err := os.MkdirAll(filepath.Join(c.cfg.Dir, "logs"), 0o755); err != nil {
		return fmt.Errorf("making the folder of logs: %w", err)
	}
	if err := c.makeShared(ctx); err != nil {
		return fmt.Errorf("making the shared folder: %w", err)
	}
	if err := c.makeNodes(ctx); err != nil {
		return err
	}
	err = c.cfg.StartInOrder(ctx, func(ctx context.Context, id int32) error {
		if err := c.launch(ctx, c.node(id)); err != nil {
			return err
		}
		return c.setUp(ctx, c.node(id))
	})
	if err != nil {
		return err
	}
	return c.reachable(ctx)
}

// chooseImages settles what nodes and sidecars run. A sidecar needs our own program, whatever the nodes are.
func (c *cluster) chooseImages(ctx context.Context) (err error) {
	c.image, c.sidecar = c.cfg.Image, c.cfg.Image
	if c.profile.Silent {
		c.image = cmp.Or(c.cfg.Image, c.profile.Image)
		if c.image != "" { // the black-box broker has none, and runs in Soak's own
			if _, err := c.engine.image(ctx, c.image); err != nil {
				return err
			}
		}
		if next := c.profile.Next; next != nil && next.Image != "" {
			if _, err := c.engine.image(ctx, next.Image); err != nil {
				return err
			}
		}
	} else if c.cfg.Image != "" {
		image, err := c.engine.image(ctx, c.cfg.Image)
		if err != nil {
			return err
		}
		if image.Config != nil && image.Config.Labels[labelImage] == "1" {
			return nil
		}
		if c.cfg.DiskFaults {
			return fmt.Errorf("image %s has no fault shim, which disk faults need: %w", c.cfg.Image, ErrForeign)
		}
	}
	if c.sidecar, err = c.engine.ownImage(ctx, c.domain, c.cfg.Logf); err != nil {
		return err
	}
	c.image = cmp.Or(c.image, c.sidecar)
	return nil
}

// imageOf is what a node's next container runs.
func (c *cluster) imageOf(n *node) string {
	if n.companion != nil {
		return cmp.Or(n.companion.Image, c.image)
	}
	if n.Release() == chaos.NextRelease && c.profile.Next != nil {
		return cmp.Or(c.profile.Next.Image, c.image)
	}
	return c.image
}

// makeNetwork makes the run's network with a subnet that is written down. Fixed addresses need one, and only the
// engine knows which is free: so it is asked to choose, and then given its own choice.
func (c *cluster) makeNetwork(ctx context.Context) error {
	var last error
	for range 5 { // another network may take the subnet in between
		chosen, name, err := c.createNetwork(ctx, nil)
		if err != nil {
			return err
		}
		if err := c.removeNetwork(ctx, name); err != nil {
			return err
		}
		if err := roomFor(chosen, c.size()); err != nil {
			return err
		}
		c.subnet, c.network, last = c.createWith(ctx, chosen)
		if last == nil {
			return nil
		}
	}
	return last
}

func (c *cluster) createWith(ctx context.Context, subnet netip.Prefix) (netip.Prefix, string, error) {
	return c.createNetwork(ctx, &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet}}})
}

// createNetwork makes a network and reads back the subnet that it has.
func (c *cluster) createNetwork(ctx context.Context, ipam *network.IPAM) (netip.Prefix, string, error) {
	ctx, cancel := bounded(ctx)
	defer cancel()
	options := []tcnetwork.NetworkCustomizer{tcnetwork.WithLabels(c.labels("network"))}
	if ipam != nil {
		options = append(options, tcnetwork.WithIPAM(ipam))
	}
	n, err := tcnetwork.New(ctx, options...)
	if err != nil {
		return netip.Prefix{}, "", explain(ctx, err)
	}
	inspected, err := c.engine.NetworkInspect(ctx, n.ID, client.NetworkInspectOptions{})
	if err != nil {
		return netip.Prefix{}, "", fmt.Errorf("reading its subnet: %w", explain(ctx, err))
	}
	for _, config := range inspected.Network.IPAM.Config {
		return config.Subnet.Masked(), n.Name, nil
	}
	return netip.Prefix{}, "", errors.New("the engine gave it no subnet")
}

func (c *cluster) removeNetwork(ctx context.Context, name string) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	_, err := c.engine.NetworkRemove(ctx, name, client.NetworkRemoveOptions{})
	return explain(ctx, err)
}

// size is how many nodes there are, with controllers of their own and companions.
func (c *cluster) size() int { return c.cfg.Size() }

// address is a node's fixed address in the run's network.
func (c *cluster) address(id int32) netip.Addr {
	before := min(hostBefore, hostsOf(c.subnet)-c.size())
	a := c.subnet.Addr().As4()
	a[3] += byte(before + int(id)) // the subnet begins at a multiple of its size, and New bounds the nodes: no carry
	return netip.AddrFrom4(a)
}

// reachable makes sure that the published ports are where clients will look for them.
func (c *cluster) reachable(ctx context.Context) error {
	for _, n := range c.nodes[:c.cfg.Nodes] {
		var d net.Dialer
		if err := awaitForward(ctx, n.port.Addr(), d.DialContext); err != nil {
			return fmt.Errorf("n%d has started, but its published port cannot be dialled: %w (does the engine run elsewhere, or this program in a container itself? use --driver process)", n.id, err)
		}
	}
	return nil
}

// forwardTime is how late a published port may open. Lima looks for new ones every 3 s.
const forwardTime = 10 * time.Second

// awaitForward dials a published port until it is open, and returns the last error if it never is.
func awaitForward(ctx context.Context, addr string, dial func(ctx context.Context, network, addr string) (net.Conn, error)) error {
	ctx, cancel := context.WithTimeout(ctx, forwardTime)
	defer cancel()
	for {
		conn, err := dial(ctx, "tcp4", addr)
		if err == nil {
			return conn.Close()
		}
		if concurrent.Sleep(ctx, lookEvery) != nil {
			return err
		}
	}
}

// makeNodes creates the containers of all nodes. Nothing runs yet.
func (c *cluster) makeNodes(ctx context.Context) error {
	chosen, err := ports.For(c.cfg.Port, c.size())
	if err != nil {
		return err
	}
	for i, p := range chosen {
		id := int32(i + 1)
		c.nodes = append(c.nodes, &node{
			of: c, id: id, companion: c.cfg.Companion(id), port: p, log: filepath.Join(c.cfg.Dir, "logs", c.cfg.Name(id)+".log"),
			collector: c.cfg.Collector(id), wake: make(chan struct{}, 1),
		})
		if n := c.node(id); c.cfg.TakesOrders() && n.companion == nil {
			n.watch = faults.NewWatch(id, c.profile.Disk, c.Observe)
		}
	}
	for _, n := range c.nodes { // first, as each container is told the addresses of all
		if err := n.openFront(); err != nil {
			return fmt.Errorf("opening the port of n%d for clients: %w", n.id, err)
		}
	}
	for _, n := range c.nodes {
		if err := n.chooseObserved(); err != nil {
			return err
		}
		if err := c.create(ctx, n); err != nil {
			return fmt.Errorf("creating the container of %s: %w", n.name(), err)
		}
	}
	return nil
}

// Close stops the nodes, completes their logs and removes what the run made. If the engine is gone the error names what is
// left; Clean removes it later.
func (c *cluster) Close(ctx context.Context) error {
	c.closing.Store(true)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.closeErr
	}
	c.closed = true
	c.closeErr = c.close(ctx)
	return c.closeErr
}

func (c *cluster) close(ctx context.Context) error {
	var errs []error
	c.Abandon()
	for _, n := range c.nodes {
		n.watch.Detach()
	}
	if c.engine != nil {
		errs = append(errs, c.checkClock(ctx, clockTime), c.stopAll(ctx, c.servers()), c.stopAll(ctx, c.companions())) // nodes may need these to end
		c.end()                                                                                                        // followers and waiters
		var all sync.WaitGroup
		var mu sync.Mutex
		for _, n := range c.nodes {
			all.Go(func() {
				defer n.collector.Flush()
				n.background.Wait()
				c.unprepare(n)
				if n.container() == nil {
					return
				}
				complete := c.wholeLog
				if c.cfg.ShortLogs {
					complete = c.restOfLog
				}
				if err := complete(ctx, n); err != nil {
					mu.Lock()
					defer mu.Unlock()
					errs = append(errs, fmt.Errorf("completing the log of %s: %w", n.name(), err))
				}
			})
		}
		all.Wait()
		removed, err := c.engine.removeRun(ctx, c.cfg.RunID, c.domain)
		if err != nil {
			errs = append(errs, fmt.Errorf("removing the run's containers and network (%d removed; the rest carries the label %s=%s, and soak clean removes it): %w",
				len(removed), labelRun, c.cfg.RunID, err))
		}
		errs = append(errs, c.engine.Close())
	}
	for _, n := range c.nodes {
		if n.current != nil {
			n.current.dismissGuard()
		}
	}
	c.trouble.Lock()
	errs = append(errs, c.troubles...)
	c.trouble.Unlock()
	c.end()
	for _, n := range c.nodes {
		errs = append(errs, n.front.close())
		n.port.Release()
		n.observed.Release()
	}
	return errors.Join(append(errs, c.lock.Release())...)
}

// stopAll asks every running node to end, and kills those that do not.
func (c *cluster) stopAll(ctx context.Context, nodes []*node) error {
	patience := termTime
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/3) // logs and removal need the rest
	}
	return concurrent.Each(nodes, func(n *node) error {
		l, up := n.running()
		if !up {
			return nil
		}
		l.asked.Store(true)
		n.collector.Stopping()
		return c.stop(ctx, n, l, patience)
	})
}

func (c *cluster) stop(ctx context.Context, n *node, l *life, patience time.Duration) error {
	call := ctx // not bounded further: an engine on a full machine may be silent for long, and nobody else waits
	// A frozen one would not hear. Errors of either mean that it is not frozen, or ends already.
	c.engine.ContainerUnpause(call, n.container().ID, client.ContainerUnpauseOptions{})
	c.engine.ContainerKill(call, n.container().ID, client.ContainerKillOptions{Signal: "SIGTERM"})
	select {
	case <-l.ended:
		return nil
	case <-time.After(patience):
	case <-ctx.Done():
	}
	if _, err := c.engine.ContainerKill(call, n.container().ID, client.ContainerKillOptions{Signal: "SIGKILL"}); err != nil {
		// The engine refuses to kill a node that has just ended by itself, a little before it reports that end. This is no failure.
		select {
		case <-l.ended:
			return nil
		case <-time.After(endTime):
			return fmt.Errorf("stopping n%d: %w", n.id, explain(call, err))
		}
	}
	select {
	case <-l.ended:
		return nil
	case <-call.Done():
		return fmt.Errorf("waiting for n%d to end after SIGKILL: %w", n.id, context.Cause(call))
	}
}
