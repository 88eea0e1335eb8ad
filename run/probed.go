package run

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/attached"
	"soak/chaos/owner"
	"soak/history"
	"soak/internal/secret"
	"soak/results"
	"soak/run/probe"
)

// probeStop is how long probed nodes have to end. Their data is of no use, so they may be killed.
const probeStop = 20 * time.Second

// Probe starts the nodes of a run without load, faults or a run folder, probes them in full, and
// removes them. Their logs go to dir/logs. Of s, it fills in what says where the nodes are. The
// report is nil if they did not start.
func Probe(ctx context.Context, o Options, dir string, s probe.Server) (report *probe.Report, err error) {
	id := results.NewID()
	lock, err := owner.Acquire(id)
	if err != nil {
		return nil, &NoOwnerError{err}
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	secrets := o.secrets()
	nodes := &probedNodes{driver: o.Driver, config: chaos.Config{
		RunID: id, Nodes: o.Plan.Nodes, Dir: dir, Work: Work(id), Image: o.Image, Server: o.Server, Seed: o.Seed,
		ElectionInterval: o.Plan.ElectionInterval, SessionTimeout: o.Plan.SessionTimeout, InitialLeader: "balanced",
		Untimed: true, Hide: hiding(secrets), Logf: Hooks{Logf: s.Logf}.withDefaults().Logf,
	}}
	defer func() { err = errors.Join(err, nodes.close(ctx)) }()
	if s.Bootstrap, err = nodes.start(ctx); err != nil {
		return nil, err
	}
	s.Nodes = nodes
	s.Brokers, s.Prefix, s.Disposable = len(s.Bootstrap), attached.Prefix(id), true
	if p := o.Server; p != nil {
		s.Stated = probe.Stated{Client: p.Client, Replication: p.Replication, NoIdempotence: withoutIdempotence(*p), RequestTimeout: p.RequestTimeout}
	}
	report, err = probe.Full(ctx, s)
	if !secrets.Empty() {
		report = secret.Hidden(secrets, report)
	}
	return report, secret.Error(err, secrets.HideKnown)
}

// probedNodes implements probe.Nodes.
type probedNodes struct {
	driver string
	config chaos.Config

	cluster chaos.Cluster // nil: none is to be removed
	running context.Context
	crashes int
}

func (n *probedNodes) start(ctx context.Context) (addrs []string, err error) {
	running, end := context.WithCancelCause(context.Background())
	n.running, n.config.Sink = running, firstEnd{end, filepath.Join(n.config.Dir, "logs")}
	c, err := NewCluster(n.driver, n.config)
	if err != nil {
		return nil, err
	}
	n.cluster = c
	if err := c.Start(ctx); err != nil {
		return nil, err
	}
	for node := range int32(n.config.Nodes) {
		addrs = append(addrs, c.Addr(node+1))
	}
	return slices.Compact(addrs), nil // a gateway has one address for all
}

func (n *probedNodes) close(ctx context.Context) error {
	c := n.cluster
	if n.cluster = nil; c == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeStop)
	defer cancel()
	if err := c.Close(ctx); err != nil {
		return fmt.Errorf("removing the nodes: %w", err)
	}
	return nil
}

func (n *probedNodes) Running() context.Context { return n.running }

// Restart keeps the logs so far in logs/crash-N.
func (n *probedNodes) Restart(ctx context.Context) ([]string, error) {
	if err := n.close(ctx); err != nil {
		return nil, err
	}
	n.crashes++
	logs := filepath.Join(n.config.Dir, "logs")
	kept := filepath.Join(logs, fmt.Sprint("crash-", n.crashes))
	files, err := os.ReadDir(logs)
	err = errors.Join(err, os.Mkdir(kept, 0o755))
	for _, f := range files {
		if !f.IsDir() {
			err = errors.Join(err, os.Rename(filepath.Join(logs, f.Name()), filepath.Join(kept, f.Name())))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("keeping the logs of the crash: %w", err)
	}
	return n.start(ctx)
}

// firstEnd is the sink of nodes that nobody judges by their events. It waits for one to end.
type firstEnd struct {
	end  context.CancelCauseFunc
	logs string
}

func (s firstEnd) Event(e history.Event) {
	if l, is := e.Body.(*history.LogLine); is && l.What == "tail" {
		s.end(fmt.Errorf("the log of n%d ends: %s%s", l.Of, s.panicOf(l.Of), l.Line))
	}
}

func (firstEnd) Stats(history.NodeMetric) {}

// panicLine is how programs in Go, Rust and Java begin a stack trace.
var panicLine = regexp.MustCompile(`^(panic: |fatal error: |thread .* panicked at|Exception in thread)`)

// panicOf is the line that a long stack trace pushes out of the log's end; "" if there is none.
func (s firstEnd) panicOf(node int32) (line string) {
	f, err := os.Open(filepath.Join(s.logs, fmt.Sprintf("n%d.log", node)))
	if err != nil {
		return ""
	}
	defer f.Close()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if panicLine.Match(lines.Bytes()) {
			line = fmt.Sprintf("%.300s … ", lines.Text())
		}
	}
	return line
}
