package process

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ping"
	"soak/internal/concurrent"
	"soak/servers"
)

// This file is what package faults can do with a node and its processes.

// Members implements faults.Driver.
func (c *cluster) Members() []faults.Node {
	return faults.Nodes(c.nodes[:min(len(c.nodes), c.cfg.Nodes)])
}

// Controllers implements faults.Driver.
func (c *cluster) Controllers() []faults.Node {
	return faults.Nodes(c.servers()[min(len(c.nodes), c.cfg.Nodes):])
}

func (n *node) ID() int32      { return n.id }
func (n *node) Called() string { return n.name() }

func (n *node) Life() (faults.Life, bool) {
	p, up := n.running()
	return p, up
}

func (n *node) Start(ctx context.Context) error { return n.of.launch(ctx, n) }

func (n *node) WaitBoot(ctx context.Context, above uint64) (uint64, error) {
	return n.collector.WaitBoot(ctx, above)
}

func (n *node) Answers(ctx context.Context) bool { return ping.Answered(ctx, n.client.Addr()) == nil }

func (n *node) MayEnd() error { return nil }

func (n *node) Cores(ctx context.Context, more int) (float64, error) {
	if n.of.profile.Silent {
		return 0, errors.New("the server does not report its processor time")
	}
	return n.collector.Cores(ctx, more)
}

// Limit stops the node's process for most of each period. Quotas of processor time would need Linux, and
// rights that the runner may not have.
func (n *node) Limit(_ context.Context, run time.Duration) error {
	n.limiting.Lock()
	defer n.limiting.Unlock()
	if n.unlimit != nil {
		n.unlimit()
		n.unlimit = nil
	}
	n.slow.Store(run > 0)
	if run == 0 {
		return nil
	}
	n.stops.Store(0)
	stop, done := make(chan struct{}), make(chan struct{})
	n.unlimit = func() {
		close(stop)
		<-done
	}
	go func() {
		defer close(done)
		for {
			select {
			case <-stop:
				return
			default:
				n.holdBack(run)
			}
		}
	}()
	return nil
}

// holdBack lets the node run for a part of one period. It runs when this returns, and whichever process
// it has by then is held back the next time.
func (n *node) holdBack(run time.Duration) {
	p, up := n.running()
	stopped := up && pause(p.cmd.Process) == nil
	time.Sleep(chaos.SlowPeriod - run)
	if stopped {
		if s, err := p.State(context.Background()); err == nil && s.Frozen {
			n.stops.Add(1)
		}
		resume(p.cmd.Process) // an error means that it has ended
	}
	time.Sleep(run) // here, so that a late timer takes nothing from the node
}

func (n *node) Limited(ctx context.Context, within time.Duration) (int64, error) {
	look, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for n.stops.Load() == 0 {
		if err := concurrent.Sleep(look, lookEvery); err != nil {
			return 0, errors.Join(ctx.Err(), fmt.Errorf("n%d is not held back: %w", n.id, chaos.ErrLapsed))
		}
	}
	return n.stops.Swap(0), nil
}

// Dial reaches the fault shim.
func (p *process) Dial(ctx context.Context) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp4", p.admin)
}

func (p *process) Ended() <-chan struct{} { return p.ended }
func (p *process) StoppedByFault() bool   { return p.byFault }
func (p *process) Killed() bool           { return p.signal == "killed" }
func (p *process) InOrder() bool {
	return p.signal == "" && slices.Contains(p.of.of.profile.Ended, p.code)
}
func (p *process) Boot() uint64              { return p.of.collector.Boot() }
func (p *process) StopWithin() time.Duration { return p.of.of.profile.StopWithin }

// HungStop says where the process is, which does not stop.
func (p *process) HungStop(ctx context.Context) string {
	sendQuit := func() error { return p.cmd.Process.Signal(syscall.SIGQUIT) }
	return p.of.of.profile.For(p.of.companion).HungStop(ctx, p.of.collector, sendQuit)
}

// DumpThreads also reaches a server that a launcher has started as its child.
func (p *process) DumpThreads(ctx context.Context) string {
	p.dumped.Store(true)
	return p.of.collector.DumpThreads(ctx, servers.Dumpable{
		Quit:       func() error { return quit(p.cmd) },
		AllThreads: func(ctx context.Context) []byte { return allJavaThreads(ctx, p.cmd) },
		Ended:      p.ended,
	})
}

func (p *process) Expect()        { p.asked.Store(true) }
func (p *process) Expected() bool { return p.asked.Load() }

// Status is how the process ended, in words, once it has.
func (p *process) Status() string {
	if p.signal != "" {
		return "signal: " + p.signal
	}
	return fmt.Sprintf("exit code %d", p.code)
}

func (p *process) Signal(_ context.Context, s syscall.Signal) error {
	if s == syscall.SIGTERM {
		p.of.collector.Stopping()
		p.of.of.counters.Hurry()
		return terminate(p.cmd.Process)
	}
	return p.cmd.Process.Kill()
}

// Guard has nothing to do: a broker ends with its owner, and a stopped one is ended by soak clean.
func (p *process) Guard(context.Context) error { return nil }

func (p *process) Freeze(context.Context) error { return pause(p.cmd.Process) }

// Thaw resumes the process. One that has ended needs nothing.
func (p *process) Thaw(context.Context) error {
	if !p.ident.Running() {
		return nil
	}
	return resume(p.cmd.Process)
}

func (p *process) State(context.Context) (faults.State, error) {
	state, err := p.ident.State()
	s := faults.State{Frozen: state == owner.Stopped, Words: fmt.Sprintf("process %d runs", p.ident.PID)}
	if s.Frozen {
		s.Words = fmt.Sprintf("process %d is stopped", p.ident.PID)
	}
	return s, err
}
