package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ports"
	"soak/history"
	"soak/internal/concurrent"
	"soak/servers"
)

// portTries is how often a node's host port is chosen anew when somebody else has taken it.
const portTries = 3

// node is one broker: a container over all its starts, and another one for each change of its
// release.
type node struct {
	faults.Next // release of its server

	of         *cluster
	id         int32
	companion  *servers.Companion // nil for a node of the server
	log        string
	collector  *servers.Collector
	watch      *faults.Watch // nil unless all its calls are watched
	wake       chan struct{} // tells the follower that the container has been started, or has stopped
	background sync.WaitGroup
	newest     time.Time // of the lines that the follower has taken; set when it ends, for those who have waited for background

	rotated rotatedLog // instead of newest, if logs are short
	stepped steppedClock

	periods atomic.Uint64 // in which the kernel had enforced a processor quota on it, at the last look

	starting sync.Mutex // held while starting; guards port and prepared
	port     ports.Port
	observed ports.Port    // of the controller, whose metadata log is read; zero if it is not
	front    *front        // nil: clients come to port
	prepared bool          // what comes before the first start has been done
	files    []byte        // of the profile, as its container has them
	made     chaos.Release // for which its newest container is

	lent      *Container // of somebody else's node; nil: the run's own
	bystander bool       // somebody else's container that no fault hits

	mu         sync.Mutex
	containers []*testcontainers.DockerContainer // the newest is the last; all have the same volumes
	current    *life
	spare      *standby // nil when there is none
}

// life is the time from one start of a node's container to its end.
type life struct {
	of     *node
	guard  atomic.Pointer[owner.Guard] // from before it is frozen until it is thawed
	boot   uint64                      // of the life before
	asked  atomic.Bool                 // a fault or the end of the run wants it to end
	dumped atomic.Bool                 // it was asked for its threads, of which it may end in any way
	ended  chan struct{}               // closed when the container has stopped; then:

	code    int
	signal  string
	byFault bool // it stopped of a disk error that a fault made up
	crashed bool // the run was told that it ended by itself

	orphaned bool // the engine was away while it ended; await's
}

// read takes the container's exit code apart. A server may end in order with that of a signal, as Java does.
func (l *life) read(code int, inOrder []int) {
	l.code = code
	if slices.Contains(inOrder, code) {
		return
	}
	for name, number := range signals {
		if code == 128+int(number) {
			l.code, l.signal = -1, name
		}
	}
}

// Status is how the container ended, in words, once it has.
func (l *life) Status() string {
	if l.signal != "" {
		return fmt.Sprintf("signal: %s (exit code %d)", l.signal, 128+int(signals[l.signal]))
	}
	return fmt.Sprintf("exit code %d", l.code)
}

// signals by the name that they have in a history.Exit. The engine gives 128 and the number.
var signals = map[string]syscall.Signal{"killed": 9, "terminated": 15, "aborted": 6, "segmentation fault": 11}

// running gives the node's present life if it has not ended.
func (n *node) running() (*life, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.alive()
}

// alive is running, under the lock.
func (n *node) alive() (*life, bool) {
	if n.current == nil {
		return nil, false
	}
	return n.current, !concurrent.IsClosed(n.current.ended)
}

// container is the node's newest one, nil if it has none.
func (n *node) container() *testcontainers.DockerContainer {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.containers) == 0 {
		return nil
	}
	return n.containers[len(n.containers)-1]
}

// create makes a node's container: no rights but those of an ordinary user, a fixed address, a host
// port on loopback. It takes over the volumes of the one before. That stays until the end, as the
// engine has its log.
func (c *cluster) create(ctx context.Context, n *node) error {
	ctx, cancel := bounded(ctx)
	defer cancel()
	program, arguments, env, err := c.command(n)
	if err != nil {
		return &servers.ProfileError{Err: err}
	}
	if err := c.preloadClock(ctx, n, env); err != nil {
		return err
	}
	before := n.container()
	n.prepared = before != nil
	release := n.Release()
	exposed, bindings := c.published(n)
	labels := c.labels("node")
	labels[labelNode] = strconv.Itoa(int(n.id))
	made, err := testcontainers.GenericContainer(ctx, testcontainers.GenericContainerRequest{
		ContainerRequest: testcontainers.ContainerRequest{
			Image:        c.imageOf(n),
			Entrypoint:   program,
			Cmd:          arguments,
			Env:          env,
			Labels:       labels,
			ExposedPorts: exposed,
			Networks:     []string{c.network},
			NetworkAliases: map[string][]string{
				c.network: {n.name()},
			},
			ConfigModifier: func(config *container.Config) { config.Hostname = n.name() },
			HostConfigModifier: func(host *container.HostConfig) {
				host.CapDrop = []string{"ALL"}
				host.SecurityOpt = []string{"no-new-privileges"}
				host.LogConfig = c.logConfig()
				host.PortBindings = bindings
				if before != nil {
					host.VolumesFrom = []string{before.ID}
					return
				}
				// A volume without a name, which goes with the last container that has it. What an
				// engine lays containers' own files on may be many times as slow to sync:
				// fuse-overlayfs took seconds on a busy machine.
				host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Target: c.dataOf(n)})
				if c.undoOf(n) != "" {
					host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Target: c.undoOf(n)})
				}
				if c.shared != "" {
					host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeVolume, Source: c.shared, Target: c.profile.Shared, VolumeOptions: &mount.VolumeOptions{NoCopy: true}})
				}
			},
			EndpointSettingsModifier: func(settings map[string]*network.EndpointSettings) {
				for _, s := range settings {
					s.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: c.address(n.id)}
				}
			},
		},
	})
	if d, ok := made.(*testcontainers.DockerContainer); ok && d != nil {
		n.mu.Lock()
		n.containers = append(n.containers, d) // even with an error: Close removes it by its label
		n.mu.Unlock()
	}
	if err != nil {
		return explain(ctx, err)
	}
	if err := c.copyWatch(ctx, n.container().ID); err != nil {
		return err
	}
	n.made = release
	return c.copyClock(ctx, n)
}

// published are the node's ports that can be reached from this machine.
func (c *cluster) published(n *node) (exposed []string, bindings network.PortMap) {
	bindings = network.PortMap{}
	for name, at := range map[string]ports.Port{servers.PortClient: n.port, servers.PortController: n.observed} {
		if at.Number == 0 || n.companion != nil && !n.companion.IsGateway() {
			continue
		}
		inside := strconv.Itoa(c.profile.For(n.companion).Ports[name]) + "/tcp"
		exposed = append(exposed, inside)
		bindings[network.MustParsePort(inside)] = []network.PortBinding{{
			HostIP: netip.AddrFrom4([4]byte{127, 0, 0, 1}), HostPort: strconv.Itoa(at.Number),
		}}
	}
	return exposed, bindings
}

// chooseObserved gives the node another port of this machine for its controller, if that is observed.
func (n *node) chooseObserved() error {
	n.observed.Release()
	n.observed = ports.Port{}
	if !n.of.profile.MetadataLog || n.companion != nil {
		return nil
	}
	chosen, err := ports.Choose(1)
	if err == nil {
		n.observed = chosen[0]
	}
	return err
}

// wholeLogs has the engine keep a node's log in one file, however long. An engine may be set up to begin new files and throw old ones away: what was in those
// is lost to the run, and engines have been seen (20.10) to send a follower nothing for minutes after they began one. The file goes with the container.
// Options that are not given here are the engine's own: one that compresses refuses a single file, and one that does not block loses lines.
func wholeLogs() container.LogConfig {
	return container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "1t", "max-file": "1", "compress": "false", "mode": "blocking"}}
}

// launch starts the node and returns when it has said so itself. A node that runs already is left alone.
func (c *cluster) launch(ctx context.Context, n *node) error {
	n.starting.Lock()
	defer n.starting.Unlock()
	for try := 1; ; try++ {
		if _, up := n.running(); up {
			return nil
		}
		if c.closing.Load() {
			return fmt.Errorf("starting %s: the cluster is closing", n.name())
		}
		l, err := c.startContainer(ctx, n)
		if err != nil && try < portTries && (c.cfg.Port == 0 || n.front != nil) && n.collector.Boot() == 0 && portTaken(err.Error()) {
			if err := c.movePort(ctx, n); err != nil {
				return fmt.Errorf("starting %s: %w", n.name(), err)
			}
			continue
		}
		if err != nil {
			return fmt.Errorf("starting %s: %w", n.name(), err)
		}
		if err := c.awaitBoot(ctx, n, l); err != nil {
			return err
		}
		c.prepare(n)
		return nil
	}
}

// awaitBoot waits for the node's own word that it has started.
func (c *cluster) awaitBoot(ctx context.Context, n *node, l *life) error {
	boot, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-l.ended:
			time.Sleep(reopenAfter) // its last words may still be on their way
			stop()
		case <-boot.Done():
		}
	}()
	err := c.cfg.AwaitStart(boot, n.id, n.collector, l.boot, n.Answers)
	if err == nil {
		return nil
	}
	crashed := false
	select {
	case <-l.ended:
		if l.Expected() && l.Killed() {
			return fmt.Errorf("starting %s: %w", n.name(), faults.ErrEndedByFault)
		}
		err = &servers.ProfileError{Err: fmt.Errorf("it ended (%s) before it was up", l.Status())}
		crashed = l.crashed && l.boot > 0
	default:
	}
	if ctx.Err() != nil {
		return fmt.Errorf("starting %s: %w", n.name(), err)
	}
	tail, tailErr := c.tail(ctx, n.container().ID)
	lastWords := n.collector.LastWords(c.profile, c.cfg.Hidden(c.crashLog(ctx, n, tail)))
	err = fmt.Errorf("starting %s: %w", n.name(), servers.WithLastWords(err, lastWords))
	if crashed {
		return &servers.RestartError{Err: err, Node: n.id}
	}
	return errors.Join(err, tailErr)
}

// portTaken reports whether the engine refused to start because of the host port.
func portTaken(text string) bool {
	return strings.Contains(text, "address already in use") || strings.Contains(text, "port is already allocated")
}

// movePort makes the container anew with another host port: before the first start it holds nothing.
func (c *cluster) movePort(ctx context.Context, n *node) error {
	call, cancel := bounded(ctx)
	defer cancel()
	if _, err := c.engine.ContainerRemove(call, n.container().ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true}); err != nil {
		return explain(call, err)
	}
	chosen, err := ports.Choose(1)
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.containers = nil
	n.mu.Unlock()
	n.port.Release()
	n.port = chosen[0]
	if err := n.chooseObserved(); err != nil {
		return err
	}
	return c.create(ctx, n)
}

// startContainer starts the container, through testcontainers so that its hooks run, and has its end waited for.
func (c *cluster) startContainer(ctx context.Context, n *node) (*life, error) {
	if n.made != n.Release() {
		if err := c.create(ctx, n); err != nil {
			return nil, fmt.Errorf("creating the container of the other release: %w", err)
		}
	}
	if err := c.equip(ctx, n); err != nil {
		return nil, err
	}
	call, cancel := bounded(ctx)
	defer cancel()
	l := &life{of: n, boot: n.collector.Boot(), ended: make(chan struct{})}
	n.collector.Begin()
	if err := n.front.serve(n.port); err != nil {
		return nil, err
	}
	if err := n.container().Start(call); err != nil {
		n.front.refuse()
		return nil, noProgram(explain(call, err))
	}
	n.mu.Lock()
	first := n.current == nil
	n.current = l
	n.mu.Unlock()
	if first {
		n.background.Go(func() { c.follow(n) })
	} else if n.companion == nil {
		c.Observe(&history.TransitionSeen{Of: n.id, What: history.NodeStarting})
	}
	n.wakeFollower()
	n.background.Go(func() { c.await(n, l) })
	if c.profile.Silent && n.companion == nil {
		n.background.Go(func() { c.measure(n, l) })
	}
	return l, c.attachWatch(ctx, n, l)
}

// wakeFollower has the node's log read at once. It does not block.
func (n *node) wakeFollower() {
	concurrent.Wake(n.wake)
}

// await waits for the container's end and says so. Where the engine does not answer it asks again.
func (c *cluster) await(n *node, l *life) {
	for {
		code, err := c.waitExit(c.ended, n.container().ID)
		if err == nil {
			c.gone(n, l, code)
			return
		}
		l.orphaned = l.orphaned || c.ended.Err() == nil
		if concurrent.Sleep(c.ended, retryAfter) != nil {
			return
		}
	}
}

// endedByEngine reports whether the engine took the node along: one that is restarted ends its containers, in order or by force, unless it is set up to
// leave them alone. That is no crash, and the run cannot go on as it was meant: Close says so, which is the harness's failure and
// excuses what the nodes were late with.
func (c *cluster) endedByEngine(n *node, l *life) bool {
	if !l.orphaned || l.asked.Load() || l.signal != "killed" && l.signal != "terminated" && !slices.Contains(c.profile.Ended, l.code) {
		return false
	}
	c.trouble.Lock()
	defer c.trouble.Unlock()
	c.troubles = append(c.troubles, fmt.Errorf("the Docker engine went away, and n%d ended meanwhile (%s)", n.id, l.Status()))
	return true
}

// waitExit returns the exit code once a container does not run.
func (c *cluster) waitExit(ctx context.Context, id string) (int, error) {
	w := c.engine.ContainerWait(ctx, id, client.ContainerWaitOptions{Condition: container.WaitConditionNotRunning})
	select {
	case r := <-w.Result:
		if r.Error != nil {
			return 0, errors.New(r.Error.Message)
		}
		return int(r.StatusCode), nil
	case err := <-w.Error:
		return 0, err
	}
}

// gone notes how a life ended.
func (c *cluster) gone(n *node, l *life, code int) {
	n.front.refuse()
	if c.cfg.ShortLogs { // its last lines must not wait for the next poll
		n.wakeFollower()
	}
	l.read(code, c.profile.Ended)
	tail, err := c.tail(c.ended, n.container().ID)
	if err != nil {
		tail = nil // the engine has it no more; the exit is said all the same
	}
	l.byFault = l.code == 1 && c.profile.StoppedByFault(tail) || n.collector.Refused(l.code, tail)
	// Asked for is what a signal or an orderly end brought about, or a disk that a fault broke: a panic that came first is still a panic.
	endedAsAsked := l.asked.Load() && (l.signal == "killed" || l.signal == "terminated" || l.InOrder())
	asked := l.byFault || c.endedByEngine(n, l) || endedAsAsked || l.dumped.Load()
	// Flags that it does not know are the harness's fault: awaitBoot says so, and it is no crash.
	usage := !asked && l.signal == "" && l.code == c.profile.Misused && n.collector.Boot() == l.boot && !bytes.Contains(tail, []byte("\ngoroutine "))
	missing := !asked && n.collector.Boot() == l.boot && servers.NoProgram(l.code)
	if !usage && !missing {
		exit := history.Exit{Of: n.id, Code: l.code, Signal: l.signal, Asked: asked || n.companion != nil && l.asked.Load()}
		if !exit.Asked {
			tail = c.crashLog(c.ended, n, tail)
			c.reportLackOfMemory(n, l)
		}
		err := c.cfg.Ended(exit, l.Status(), n.collector.Boot(), tail)
		l.crashed = err == nil && !exit.Asked
		if err != nil {
			c.trouble.Lock()
			c.troubles = append(c.troubles, err)
			c.trouble.Unlock()
		}
	}
	close(l.ended)
	c.unprepare(n)
}

// reportLackOfMemory says so if the kernel has killed a node for that. Its log cannot tell.
func (c *cluster) reportLackOfMemory(n *node, l *life) {
	if l.signal != "killed" || n.companion != nil {
		return
	}
	call, cancel := bounded(c.ended)
	defer cancel()
	r, err := c.engine.ContainerInspect(call, n.container().ID, client.ContainerInspectOptions{})
	if err == nil && r.Container.State != nil && r.Container.State.OOMKilled {
		c.Observe(&history.LogLine{Of: n.id, What: string(history.LimitMemory), Line: "the kernel has killed it for lack of memory"})
	}
}

// Observe implements faults.Driver.
func (c *cluster) Observe(b history.Body) {
	c.cfg.Sink.Event(history.Event{Time: time.Now().UnixNano(), Body: b})
}
