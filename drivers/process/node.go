package process

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ping"
	"soak/drivers/ports"
	"soak/drivers/process/proxy"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/nodeclock"
	"soak/internal/node/nodedisk"
	"soak/servers"
)

// portTries is how often a node's ports are chosen anew when somebody else has taken one between choosing and listening.
const portTries = 3

// node is one broker over all its lives.
type node struct {
	faults.Next // release of its server

	of        *cluster
	id        int32
	companion *servers.Companion // nil for a node of the server
	data      string
	log       string
	client    *proxy.Proxy     // clients → node
	doors     map[string]*door // by port: where other nodes reach one that tells them all the same; nil for the reference broker
	collector *servers.Collector
	starter   starter          // whose thread has the watch of its disk; nil: it has none
	watch     *faults.Watch    // nil unless all its calls are watched
	orders    *nodedisk.Orders // of that watch
	undo      string           // its folder of unsynced changes; "": they are not recorded
	follower  *follower
	rest      io.WriteCloser // the log in the run folder, if the node writes another file

	life     sync.Mutex            // held while starting; guards the ports too
	ports    map[string]ports.Port // by their names in the profile; set under mu, too
	prepared bool                  // what comes before the first start has been done

	limiting sync.Mutex
	unlimit  func()       // ends what Limit has begun, nil if there is nothing
	slow     atomic.Bool  // its process is stopped again and again
	stops    atomic.Int64 // how often that was seen since the last look

	mu      sync.Mutex
	current *process // nil before the first start
}

// process is one life of a node.
type process struct {
	of     *node
	cmd    *exec.Cmd
	ident  owner.Process
	from   int64         // where its part of the log begins
	boot   uint64        // of the life before
	admin  string        // its admin port, if it has one
	asked  atomic.Bool   // a fault or the end of the run wants it to end
	dumped atomic.Bool   // it was asked for its threads, of which it may end in any way
	ended  chan struct{} // closed when it has been waited for; then:

	code    int
	signal  string
	byFault bool // it stopped of a disk error that a fault made up
	crashed bool // the run was told that it ended by itself

	gone bool // it accepts no connections any more; guarded by the node's mu
}

func (n *node) name() string { return n.of.cfg.Name(n.id) }

// profile says how the node is started next.
func (n *node) profile() servers.Profile { return n.Release().Of(n.of.profile).For(n.companion) }

// running gives the node's process if it has not ended.
func (n *node) running() (*process, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.current == nil {
		return nil, false
	}
	return n.current, !concurrent.IsClosed(n.current.ended)
}

// responsive reports whether the node runs and is not paused: whether it can be expected to send. A
// slow one can, though it is stopped most of the time.
func (n *node) responsive() bool {
	p, ok := n.running()
	if !ok {
		return false
	}
	state, err := p.ident.State()
	return err == nil && (state == owner.Other || n.slow.Load())
}

// launch starts the node and returns when it has said so itself. One that runs already is only waited for.
func (c *cluster) launch(ctx context.Context, n *node) error {
	n.life.Lock()
	defer n.life.Unlock()
	for try := 1; ; try++ {
		p, ran := n.running()
		if !ran {
			var err error
			if p, err = c.spawn(n); err != nil {
				return err
			}
		}
		boot, stop := context.WithCancelCause(ctx)
		go func() {
			select {
			case <-p.ended:
				// The follower may be a little behind the process's last words.
				_ = concurrent.Sleep(boot, 5*pollEvery) // stop does nothing once boot has ended
				stop(errEnded)
			case <-boot.Done():
			}
		}()
		client := n.addresses()[servers.PortClient] // its own: clients are not let in yet
		err := c.cfg.AwaitStart(boot, n.id, n.collector, p.boot, func(ctx context.Context) bool { return ping.Answered(ctx, client) == nil })
		if err == nil {
			err = n.admit(boot, p)
		}
		cause := context.Cause(boot)
		stop(nil)
		if err == nil {
			c.keepClasses(n)
			return nil
		}
		tail := tailOf(n.log, p.from)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("starting %s: %w", n.name(), err)
		case errors.Is(cause, errEnded) && p.Expected() && p.Killed():
			return fmt.Errorf("starting %s: %w", n.name(), faults.ErrEndedByFault)
		case !errors.Is(cause, errEnded):
			return fmt.Errorf("starting %s: %w", n.name(), servers.WithLastWords(err, n.lastWords(p)))
		}
		if ran || !portTaken(tail) || try == portTries || c.profile.Silent && n.doors == nil { // whose ports the others know
			err = fmt.Errorf("starting %s: it ended (%s) before it was up; %w", n.name(), p.Status(), n.lastWords(p))
			if p.crashed && p.boot > 0 {
				err = &servers.RestartError{Err: err, Node: n.id}
			}
			return &servers.ProfileError{Err: err}
		}
		if err := c.movePorts(n); err != nil {
			return fmt.Errorf("starting %s: %w", n.name(), err)
		}
	}
}

func (n *node) lastWords(p *process) error {
	return n.collector.LastWords(n.profile(), n.of.cfg.Hidden(crashLogOf(n.log, p.from)))
}

var errEnded = errors.New("the process ended")

// portTaken reports whether a log's end complains of EADDRINUSE, in the words of Go or Java.
func portTaken(tail []byte) bool { return bytes.Contains(tail, []byte("ddress already in use")) }

// panicked tells a panic from wrong usage: both end with exit code 2.
func panicked(tail []byte) bool { return bytes.Contains(tail, []byte("\ngoroutine ")) }

// choosePorts gives a node ports that are free.
func (c *cluster) choosePorts(n *node) error {
	names := slices.Sorted(maps.Keys(n.profile().Ports))
	chosen, err := ports.Choose(len(names))
	if err != nil {
		return fmt.Errorf("choosing ports for %s: %w", n.name(), err)
	}
	n.releasePorts()
	of := map[string]ports.Port{}
	for i, name := range names {
		of[name] = chosen[i]
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ports = of
	return nil
}

func (n *node) releasePorts() {
	for _, p := range n.ports {
		p.Release()
	}
}

// addresses are those of the node's ports, by name.
func (n *node) addresses() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	of := map[string]string{}
	for name, p := range n.ports {
		of[name] = p.Addr()
	}
	return of
}

// movePorts gives a node new ports behind the links that lead to it: nobody else needs to know.
func (c *cluster) movePorts(n *node) error {
	if err := c.choosePorts(n); err != nil {
		return err
	}
	n.client.SetTarget(n.ports[servers.PortClient].Addr())
	for _, from := range c.nodes {
		if l := c.links[pair{from.id, n.id}]; l != nil {
			l.SetTarget(n.ports[servers.PortPeer].Addr())
		}
	}
	return nil
}

// admit waits until the node has said that it has started, and lets clients in.
func (n *node) admit(ctx context.Context, p *process) error {
	if _, err := n.collector.WaitBoot(ctx, p.boot); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if p.gone {
		return nil
	}
	return n.client.Serve()
}

// admitLate does so for a node whose start takes longer than anybody waits.
func (n *node) admitLate(p *process) {
	ctx, cancel := chaos.Until(context.Background(), p.ended)
	defer cancel()
	n.admit(ctx, p) // an error means that it has ended, or that its port is lost: then clients are refused
}

// refuse turns clients away at once, as the machine of a dead broker does.
func (n *node) refuse(p *process) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p.gone = true
	n.client.Refuse()
}

// spawn starts one process of the node and has it waited for.
func (c *cluster) spawn(n *node) (*process, error) {
	log, err := appendTo(n.log)
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w", n.name(), err)
	}
	defer log.Close() // the child has its own
	info, err := log.Stat()
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w", n.name(), err)
	}
	cmd, err := c.command(n, log)
	if err != nil {
		return nil, &servers.ProfileError{Err: fmt.Errorf("starting %s: %w", n.name(), err)}
	}
	cmd.ExtraFiles = []*os.File{c.ownerRead} // lifelineFD
	cmd.SysProcAttr = attributes()
	p := &process{of: n, cmd: cmd, admin: n.ports[servers.PortAdmin].Addr(), from: info.Size(), boot: n.collector.Boot(), ended: make(chan struct{})}

	// Under the lock, so that Close either sees the process or keeps it from starting.
	n.mu.Lock()
	defer n.mu.Unlock()
	if c.closing.Load() {
		return nil, fmt.Errorf("starting %s: the cluster is closing", n.name())
	}
	n.collector.Begin()
	n.watch.Begin(p)
	if err = n.start(cmd); err != nil {
		return nil, &servers.ProfileError{Err: fmt.Errorf("starting %s: %w", n.name(), err)}
	}
	// It cannot be gone from the table of processes before it has been waited for.
	p.ident, err = owner.Identify(cmd.Process.Pid)
	if err == nil {
		err = c.record.AddProcess(p.ident)
	}
	if err != nil {
		cmd.Process.Kill() // unrecorded, it must not live; Wait tells how it ended
		cmd.Wait()
		return nil, fmt.Errorf("recording %s: %w", n.name(), err)
	}
	if n.current != nil && n.companion == nil {
		c.Observe(&history.TransitionSeen{Of: n.id, What: history.NodeStarting})
	}
	n.current = p
	go c.await(n, p)
	go n.admitLate(p)
	if c.profile.Silent && n.companion == nil {
		go c.measure(n, p, n.ports[servers.PortClient].Number)
	}
	return p, nil
}

// await waits for a process to end and says so.
func (c *cluster) await(n *node, p *process) {
	p.cmd.Wait() // what it says is in ProcessState
	n.refuse(p)
	if c.clocks != "" {
		nodeclock.CleanAfter(p.ident.PID)
	}
	p.code, p.signal = exitOf(p.cmd.ProcessState)
	var grace time.Duration
	if p.asked.Load() && p.signal != "killed" {
		grace = cmp.Or(c.profile.StopWithin, 10*time.Second)
	}
	endGroup(p.ident.PID, grace)
	if err := c.record.DropProcess(p.ident); err != nil {
		c.logf("%v", err)
	}
	if c.cfg.Hide != nil {
		n.follower.catchUp() // whoever hears of the end may read the log in the run folder
	}
	tail := tailOf(n.log, p.from)
	p.byFault = p.code == 1 && c.stoppedByFault(n.log, p.from) || n.collector.Refused(p.code, tail)
	// Asked for is what a signal or an orderly end brought about, or a disk that a fault broke: a panic that came first is still a panic.
	signalled := slices.Contains([]string{"killed", "terminated", "quit"}, p.signal)
	asked := p.byFault || p.dumped.Load() || p.asked.Load() && (signalled || p.InOrder())
	// A taken port, a missing program or unknown flags are the harness's fault: launch says so, and
	// it is no crash.
	misused := p.signal == "" && p.code == c.profile.Misused && !panicked(tail)
	couldNotStart := portTaken(tail) || servers.NoProgram(p.code) || misused
	harness := !asked && n.collector.Boot() == p.boot && couldNotStart
	if !harness {
		exit := history.Exit{Of: n.id, Code: p.code, Signal: p.signal, Asked: asked || n.companion != nil && p.asked.Load()}
		if !exit.Asked {
			tail = crashLogOf(n.log, p.from)
		}
		err := c.cfg.Ended(exit, p.Status(), n.boots(p), tail)
		p.crashed = err == nil && !exit.Asked
		if err != nil {
			c.trouble.Lock()
			c.troubles = append(c.troubles, err)
			c.trouble.Unlock()
		}
	}
	close(p.ended)
}

// boots counts the starts that the node has logged. The follower of its log may be a little behind
// a first process that has ended.
func (n *node) boots(p *process) uint64 {
	if p.boot == 0 && n.of.profile.Silent && !p.asked.Load() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*pollEvery)
		defer cancel()
		n.collector.WaitBoot(ctx, 0) // an error means that it has not started
	}
	return n.collector.Boot()
}

// Observe implements faults.Driver.
func (c *cluster) Observe(b history.Body) {
	c.cfg.Sink.Event(history.Event{Time: time.Now().UnixNano(), Body: b})
}
