package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos/faults"
	"soak/drivers/owner"
	"soak/drivers/ping"
	"soak/servers"
)

// This file is what package faults can do with a node and the lives of its container.

// lookEvery is how often the engine is asked while waiting for evidence.
const lookEvery = 50 * time.Millisecond

// Members implements faults.Driver.
func (c *cluster) Members() []faults.Node {
	return faults.Nodes(c.nodes[:min(len(c.nodes), c.cfg.Nodes)])
}

// Controllers implements faults.Driver.
func (c *cluster) Controllers() []faults.Node {
	return faults.Nodes(c.servers()[min(len(c.servers()), c.cfg.Nodes):])
}

func (n *node) ID() int32      { return n.id }
func (n *node) Called() string { return n.of.cfg.Name(n.id) }

func (n *node) Life() (faults.Life, bool) {
	l, up := n.running()
	return l, up
}

func (n *node) Start(ctx context.Context) error { return n.of.launch(ctx, n) }

func (n *node) WaitBoot(ctx context.Context, above uint64) (uint64, error) {
	return n.collector.WaitBoot(ctx, above)
}

func (n *node) Answers(ctx context.Context) bool { return ping.Answered(ctx, n.plain()) == nil }

// MayEnd refuses a node whose network namespace has rules: a restart makes a new one without them.
func (n *node) MayEnd() error {
	if id, ok := n.of.cutOff(n); ok {
		return fmt.Errorf("n%d has rules of fault %d in its namespace: they would not survive a restart", n.id, id)
	}
	return nil
}

func (n *node) Cores(ctx context.Context, more int) (float64, error) {
	if n.of.profile.Silent {
		return 0, errors.New("the server does not report its processor time")
	}
	return n.collector.Cores(ctx, more)
}

func (l *life) Ended() <-chan struct{} { return l.ended }
func (l *life) StoppedByFault() bool   { return l.byFault }
func (l *life) Killed() bool           { return l.signal == "killed" }
func (l *life) InOrder() bool {
	return l.signal == "" && slices.Contains(l.of.of.profile.Ended, l.code)
}
func (l *life) Boot() uint64              { return l.of.collector.Boot() }
func (l *life) StopWithin() time.Duration { return l.of.of.profile.StopWithin }
func (l *life) Expect()                   { l.asked.Store(true) }
func (l *life) Expected() bool            { return l.asked.Load() }

func (l *life) Signal(ctx context.Context, s syscall.Signal) error {
	call, cancel := bounded(ctx)
	defer cancel()
	if s == syscall.SIGTERM {
		l.of.collector.Stopping()
	}
	name := map[syscall.Signal]string{syscall.SIGTERM: "SIGTERM", syscall.SIGKILL: "SIGKILL", syscall.SIGQUIT: "SIGQUIT"}[s]
	_, err := l.of.of.engine.ContainerKill(call, l.of.container().ID, client.ContainerKillOptions{Signal: name})
	return explain(call, err)
}

// HungStop says where the container's process is, which does not stop.
func (l *life) HungStop(ctx context.Context) string {
	sendQuit := func() error { return l.Signal(ctx, syscall.SIGQUIT) }
	return l.of.of.profile.For(l.of.companion).HungStop(ctx, l.of.collector, sendQuit)
}

// DumpThreads has the container's process print its threads, before it is killed.
func (l *life) DumpThreads(ctx context.Context) string {
	l.dumped.Store(true)
	sendQuit := func() error { return l.quit(ctx) }
	return l.of.collector.DumpThreads(ctx, servers.Dumpable{Quit: sendQuit, AllThreads: l.allJavaThreads, Ended: l.ended})
}

// allJavaThreads asks the container's JVM for all its threads. It returns nil if the image lacks
// sh, or has no jcmd beside java.
func (l *life) allJavaThreads(ctx context.Context) []byte {
	const script = `exec 2>/dev/null
for process in /proc/[0-9]*; do
	java=$(readlink "$process/exe")
	[ "${java##*/}" = java ] || continue
	"${java%java}jcmd" "${process#/proc/}" Thread.dump_to_file /tmp/soak-threads >/dev/null
	cat /tmp/soak-threads && rm /tmp/soak-threads
done`
	conn, err := l.execute(ctx, []string{"sh", "-c", script})
	if err != nil {
		return nil
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	dump, err := io.ReadAll(io.LimitReader(conn, longestDump))
	if err != nil {
		return nil
	}
	return dump
}

// longestDump bounds the memory that a container can take, and is enough for 20,000 threads.
const longestDump = 64 << 20

// quit sends SIGQUIT only if the container's programs handle it, as those in Go and Java do. Any
// other program could write a core file. Kafka and the reference broker are known to handle it.
func (l *life) quit(ctx context.Context) error {
	if profile := l.of.of.profileOf(l.of); profile.MetadataLog || !l.of.of.profile.Silent {
		return l.Signal(ctx, syscall.SIGQUIT)
	}
	call, cancel := bounded(ctx)
	defer cancel()
	columns := client.ContainerTopOptions{Arguments: []string{"-eo", "pid,caught,blocked,ignored"}}
	top, err := l.of.of.engine.ContainerTop(call, l.of.container().ID, columns)
	if err != nil {
		return explain(call, err)
	}
	if slices.ContainsFunc(top.Processes, dumpsCoreOnQuit) {
		return errors.New("a program in the container does not handle SIGQUIT")
	}
	return l.Signal(ctx, syscall.SIGQUIT)
}

// dumpsCoreOnQuit takes a row of ps: a process id, and hexadecimal masks of the signals that the
// process does not leave to the kernel.
func dumpsCoreOnQuit(row []string) bool {
	for _, text := range row[min(1, len(row)):] {
		mask, err := strconv.ParseUint(text, 16, 64)
		if err == nil && mask&(1<<(syscall.SIGQUIT-1)) != 0 {
			return false
		}
	}
	return true
}

func (l *life) Guard(ctx context.Context) error {
	g, err := owner.StartGuard(ctx, ThawCommand, l.of.container().ID)
	if err != nil {
		return err
	}
	l.guard.Store(g)
	return nil
}

func (l *life) Freeze(ctx context.Context) error {
	call, cancel := bounded(ctx)
	defer cancel()
	_, err := l.of.of.engine.ContainerPause(call, l.of.container().ID, client.ContainerPauseOptions{})
	return explain(call, err)
}

// Thaw lets the container go on, if this life is still its own and is frozen.
func (l *life) Thaw(ctx context.Context) error {
	if now, up := l.of.running(); up && now == l {
		s, err := l.State(ctx)
		if err == nil && s.Frozen {
			call, cancel := bounded(ctx)
			defer cancel()
			_, err = l.of.of.engine.ContainerUnpause(call, l.of.container().ID, client.ContainerUnpauseOptions{})
			err = explain(call, err)
		}
		if err != nil {
			return err
		}
	}
	l.dismissGuard()
	return nil
}

// dismissGuard lets the guard of a pause go, if there is one.
func (l *life) dismissGuard() {
	if g := l.guard.Load(); g != nil {
		g.Dismiss()
	}
}

func (l *life) State(ctx context.Context) (faults.State, error) {
	s, err := l.of.of.inspect(ctx, l.of)
	if err != nil {
		return faults.State{}, err
	}
	return faults.State{Frozen: s.Paused, Words: "its container is " + string(s.Status)}, nil
}

// inspect asks the engine for a container's state.
func (c *cluster) inspect(ctx context.Context, n *node) (*container.State, error) {
	call, cancel := bounded(ctx)
	defer cancel()
	r, err := c.engine.ContainerInspect(call, n.container().ID, client.ContainerInspectOptions{})
	if err == nil && r.Container.State == nil {
		err = errors.New("the engine gives no state")
	}
	if err != nil {
		return nil, fmt.Errorf("inspecting the container of n%d: %w", n.id, explain(call, err))
	}
	return r.Container.State, nil
}
