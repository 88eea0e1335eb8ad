package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ports"
	"soak/drivers/process/proxy"
	"soak/internal/concurrent"
	"soak/internal/node/coverage"
	"soak/servers"
)

// ExecutableVariable names the environment variable with the program whose "broker" command is a node, where
// servers.Config does not say.
const ExecutableVariable = "SOAK_BROKER_BINARY"

// termTime is how long nodes have at Close to end on SIGTERM.
const termTime = 3 * time.Second

// pair is an ordered pair of nodes: a link's two ends.
type pair struct{ from, to int32 }

// cluster implements chaos.Cluster.
type cluster struct {
	*faults.Engine
	cfg         servers.Config
	profile     servers.Profile
	executable  string
	environment []string
	work        string // absolute
	clocks      string // the folder with the offsets of the nodes' clocks; "": they have none

	starter    starter
	ownerRead  *os.File // nodes inherit it; the runner keeps the other end open
	ownerWrite *os.File
	lock       *owner.Lock // nil where the caller holds it
	record     *owner.Record
	folders    []string // made by this run

	nodes   []*node      // and companions, after them
	entries []ports.Port // where clients enter, by node
	links   map[pair]*proxy.Proxy
	gates   *gates
	callers callers

	ownListeners sync.Map // by port: a heldSocket; the kernel's tables are slow to read

	unmeasured chaos.Unmeasured
	trouble    sync.Mutex
	troubles   []error // companions that ended, for Close to say

	closing atomic.Bool
	open    context.Context // until Close
	shut    context.CancelFunc

	mu         sync.Mutex
	started    bool
	linkFaults []*linkFault
	closed     bool
	closeErr   error

	classes  classes
	javaTemp string             // the nodes' java.io.tmpdir; "" leaves it alone
	counters *coverage.Recorder // nil unless the server's code is counted
}

// New prepares a cluster of child processes. It starts nothing. The lock of cfg.RunID is taken unless the caller holds it.
func New(cfg servers.Config) (chaos.Cluster, error) {
	if cfg.Nodes < 1 {
		return nil, fmt.Errorf("a cluster of %d nodes", cfg.Nodes)
	}
	if cfg.Sink == nil || cfg.Dir == "" || cfg.Work == "" {
		return nil, errors.New("the process driver needs a Sink, a Dir and a Work folder")
	}
	if err := owner.ValidID(cfg.RunID); err != nil {
		return nil, err
	}
	work, err := filepath.Abs(cfg.Work)
	if err != nil {
		return nil, fmt.Errorf("finding the work folder: %w", err)
	}
	executable := cfg.Executable
	if executable == "" {
		executable = os.Getenv(ExecutableVariable)
	}
	if executable == "" {
		if executable, err = os.Executable(); err != nil {
			return nil, fmt.Errorf("finding this program, to run its broker command: %w", err)
		}
	}
	if executable, err = filepath.Abs(executable); err != nil {
		return nil, fmt.Errorf("finding the broker's program: %w", err)
	}
	// A broker takes its flags from variables too; those of the runner's user are not meant for every node.
	profile := cfg.Profile()
	environment := slices.DeleteFunc(os.Environ(), func(v string) bool { return profile.Private != "" && strings.HasPrefix(v, profile.Private) })
	c := &cluster{
		cfg: cfg, profile: profile, executable: executable, environment: environment, work: work,
		links: map[pair]*proxy.Proxy{}, gates: newGates(cfg.SessionTimeout),
	}
	c.open, c.shut = context.WithCancel(context.Background())
	c.Engine = faults.New(faults.Config{Driver: c, Seed: cfg.Seed, Disks: cfg.DiskFaults, Slow: c.profile.Silent, Disk: c.profile.Disk, Undo: cfg.KeepsUndo(), PowerLosses: cfg.PowerLosses, LogDir: c.profile.Extras[servers.ExtraLogDir].Dir})
	if !owner.Alive(cfg.RunID) {
		if c.lock, err = owner.Acquire(cfg.RunID); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// DataDir implements chaos.OnDisk.
func (c *cluster) DataDir() string { return c.work }

func (c *cluster) Capabilities() chaos.Capabilities { return CapabilitiesOf(c.profile) }

// CapabilitiesOf says what the driver can do to nodes of a server.
func CapabilitiesOf(p servers.Profile) chaos.Capabilities {
	can := Capabilities().OnServer(p)
	if !p.Silent {
		return can
	}
	can.Without(chaos.Isolation|chaos.PeerLinks, callersHidden())
	can.Without(chaos.WallClock, clocksFixed(p))
	if err := watchable(); err != nil {
		can.Without(chaos.PowerSwitch, "what the nodes sync cannot be seen: "+err.Error())
	}
	if err := callsWatchable(); err != nil {
		if p.Syncs() {
			can.Without(chaos.PowerSwitch, "what the nodes change cannot be seen: "+err.Error())
		}
		can.Without(chaos.DiskCalls|chaos.CrashPoints, "the nodes' calls on their files cannot be seen: "+err.Error())
	}
	return can
}

// Capabilities says what the driver can do on this machine.
func Capabilities() chaos.Capabilities {
	return faults.Capabilities().Without(chaos.PacketDrops, "a proxy of TCP connections loses no bytes")
}

func (c *cluster) logf(format string, args ...any) {
	if c.cfg.Logf != nil {
		c.cfg.Logf(format, args...)
	}
}

func (c *cluster) Addr(id int32) string {
	if n := c.node(cmp.Or(c.cfg.Gateway(), id)); n != nil {
		return n.client.Addr()
	}
	return ""
}

// ControllerAddr implements chaos.Controlled.
func (c *cluster) ControllerAddr(id int32) string {
	if n := c.node(id); n != nil {
		return n.addresses()[servers.PortController]
	}
	return ""
}

func (c *cluster) node(id int32) *node {
	if id < 1 || int(id) > len(c.nodes) {
		return nil
	}
	return c.nodes[id-1]
}

func (c *cluster) Start(ctx context.Context) error {
	c.mu.Lock()
	if c.started || c.closing.Load() {
		c.mu.Unlock()
		return errors.New("starting the cluster: it has been started or closed before")
	}
	c.started = true
	c.mu.Unlock()
	if err := c.prepare(); err != nil {
		return fmt.Errorf("preparing %d nodes: %w", c.cfg.Nodes, err)
	}
	return c.cfg.StartInOrder(ctx, func(ctx context.Context, id int32) error {
		if err := c.launch(ctx, c.node(id)); err != nil {
			return err
		}
		return c.setUp(ctx, c.node(id))
	})
}

// prepare makes all that nodes need: folders, ports, links and the pipe. Each thing is noted before it is made, so that
// Close finds it whatever fails.
func (c *cluster) prepare() (err error) {
	if c.record, err = owner.NewRecord(c.cfg.RunID); err != nil {
		return err
	}
	if c.counters, err = coverage.Record(os.Getenv(coverage.Variable)); err != nil {
		c.logf("the nodes' code is not counted: %v", err)
	}
	c.starter = newStarter()
	if c.ownerRead, c.ownerWrite, err = os.Pipe(); err != nil {
		return fmt.Errorf("making the pipe that nodes live by: %w", err)
	}
	logs := filepath.Join(c.cfg.Dir, "logs")
	if err := os.MkdirAll(logs, 0o755); err != nil {
		return fmt.Errorf("making the folder of logs: %w", err)
	}
	if logs, err = filepath.Abs(logs); err != nil {
		return fmt.Errorf("finding the folder of logs: %w", err)
	}
	all := c.cfg.Size()
	entries, err := ports.For(c.cfg.Port, all)
	if err != nil {
		return err
	}
	c.entries = entries
	for id := int32(1); id <= int32(all); id++ {
		n := &node{
			of: c, id: id, companion: c.cfg.Companion(id), data: filepath.Join(c.work, c.cfg.Name(id)),
			log: filepath.Join(c.rawLogs(logs), c.cfg.Name(id)+".log"), collector: c.cfg.Collector(id),
		}
		if err := c.choosePorts(n); err != nil {
			return err
		}
		if n.client, err = proxy.On(entries[id-1].Number, n.ports[servers.PortClient].Addr()); err != nil {
			n.releasePorts()
			return err
		}
		n.client.Wrap(c.cfg.RelayOf(id))
		n.client.Escort(c.cfg.EscortOf(id))
		c.nodes = append(c.nodes, n)
		if err := c.makeFolder(n.data); err != nil {
			return err
		}
		if err := c.followLog(n); err != nil {
			return err
		}
	}
	if err := c.makeShared(); err != nil {
		return err
	}
	if err := c.makeClocks(); err != nil {
		return err
	}
	if err := c.makeJavaTemp(); err != nil {
		return err
	}
	if err := c.watchDisks(); err != nil {
		return err
	}
	return c.openLinks()
}

// openLinks makes the links between nodes. The reference broker is told another address of each peer. The
// nodes of other servers tell each other one, which is a door.
func (c *cluster) openLinks() error {
	if c.profile.Silent && callersHidden() != "" {
		return nil
	}
	for _, to := range c.nodes {
		callers := []int32{stranger}
		for _, from := range c.nodes {
			callers = append(callers, from.id)
		}
		for _, from := range callers {
			if !c.profile.Silent && (from == stranger || from == to.id) {
				continue
			}
			link, err := proxy.Listen(to.ports[servers.PortPeer].Addr())
			if err != nil {
				return err
			}
			c.links[pair{from, to.id}] = link
			if from != stranger && from != to.id && to.companion == nil && c.node(from).companion == nil {
				link.Gates(c.gateOf(pair{from, to.id}))
			}
		}
	}
	if c.profile.Silent {
		return c.openDoors()
	}
	return nil
}

// view is what the texts of the profile see of a node.
func (c *cluster) view(n *node) servers.NodeView {
	v := c.cfg.View(n.id)
	v.Program, v.Data, v.Files, v.Clients, v.Listen = c.executable, n.data, filepath.Join(n.data, filesFolder), n.client.Addr(), n.addresses()
	v.Shared = c.shared()
	for _, to := range c.nodes {
		peer := to.addresses()
		for port, d := range to.doors {
			peer[port] = d.listener.Addr().String()
		}
		if to.doors != nil && to.doors[servers.PortClient] == nil && to.companion == nil {
			peer[servers.PortClient] = to.client.Addr() // it tells nodes from clients: see openDoors
		}
		if l := c.links[pair{n.id, to.id}]; l != nil && to.doors == nil {
			peer[servers.PortPeer] = l.Addr()
		}
		c.cfg.Show(&v, to.id, to.client.Addr(), peer)
	}
	return v
}

// lifelineFD is the descriptor that a node inherits of the pipe that it lives by.
const lifelineFD = 3

// Close stops the nodes and removes what the run made. What cannot be ended or removed within ctx is named in the error and
// stays recorded for Clean.
func (c *cluster) Close(ctx context.Context) error {
	c.closing.Store(true)
	c.shut()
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
	c.Abandon()
	for _, n := range c.nodes {
		n.Limit(ctx, 0) // it has no error here
		n.watch.Detach()
	}
	// Nodes may need their companions to end in order.
	errs := []error{errors.Join(c.endAll(ctx, c.servers()), c.endAll(ctx, c.companions()))}
	left := errs[0] != nil
	if err := c.counters.Close(); err != nil { // it is no reason to doubt the run
		c.logf("%v", err)
	}
	c.trouble.Lock()
	errs = append(errs, c.troubles...)
	c.trouble.Unlock()
	for _, n := range c.nodes {
		if n.follower != nil {
			errs = append(errs, n.follower.finish())
			n.collector.Flush()
			if n.rest != nil {
				n.collector.KeepRest(nil)
				errs = append(errs, n.rest.Close())
			}
		}
		for _, d := range n.doors {
			errs = append(errs, d.close())
		}
		errs = append(errs, n.client.Close())
		n.life.Lock() // a start that was under way may still be giving it other ports
		n.releasePorts()
		if n.starter != nil {
			n.starter.stop()
		}
		n.life.Unlock()
	}
	for _, p := range c.entries {
		p.Release()
	}
	for _, l := range c.links {
		errs = append(errs, l.Close())
	}
	if c.ownerRead != nil {
		errs = append(errs, c.ownerRead.Close(), c.ownerWrite.Close())
	}
	if c.starter != nil {
		c.starter.stop()
	}
	if !left {
		for _, dir := range slices.Backward(c.folders) {
			if err := removeFolder(dir, c.cfg.RunID); err != nil {
				left = true
				errs = append(errs, err)
			}
		}
	}
	if c.record != nil && !left {
		errs = append(errs, c.record.Remove())
	}
	errs = append(errs, c.lock.Release())
	return errors.Join(errs...)
}

// endAll ends every process: asked first, then killed.
func (c *cluster) endAll(ctx context.Context, nodes []*node) error {
	var live []*process
	var names []string
	for _, n := range nodes {
		if p, ok := n.running(); ok {
			p.asked.Store(true)
			p.of.collector.Stopping()
			// Errors mean that it is ending already; a paused one reads SIGTERM only once it goes on.
			terminate(p.cmd.Process)
			resume(p.cmd.Process)
			live = append(live, p)
			names = append(names, fmt.Sprintf("%s (pid %d)", n.name(), p.ident.PID))
		}
	}
	patience := termTime
	if onlyJava(live) { // Kafka would wait in vain for a controller, and its data is removed anyway
		patience = 0
	}
	if deadline, ok := ctx.Deadline(); ok {
		patience = min(patience, time.Until(deadline)/2) // the other half is for those that must be killed
	}
	asked, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, p := range live {
		select {
		case <-p.ended:
		case <-asked.Done():
			p.cmd.Process.Kill() // an error means that it has ended
		}
	}
	var left []string
	for i, p := range live {
		if concurrent.IsClosed(p.ended) {
			continue
		}
		select {
		case <-p.ended:
		case <-ctx.Done():
			left = append(left, names[i])
		}
	}
	if left != nil {
		return fmt.Errorf("waiting for %s to end after SIGKILL: %w", strings.Join(left, ", "), ctx.Err())
	}
	return nil
}
