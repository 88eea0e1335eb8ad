package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/attached"
	"soak/chaos/owner"
	"soak/history"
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
	c, err := NewCluster(o.Driver, chaos.Config{
		RunID: id, Nodes: o.Plan.Nodes, Dir: dir, Work: Work(id), Image: o.Image, Server: o.Server, Seed: o.Seed,
		ElectionInterval: o.Plan.ElectionInterval, SessionTimeout: o.Plan.SessionTimeout, InitialLeader: "balanced",
		Untimed: true, Sink: unrecorded{}, Logf: Hooks{Logf: s.Logf}.withDefaults().Logf,
	})
	if err != nil {
		return nil, err
	}
	defer func() {
		stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeStop)
		defer cancel()
		if failed := c.Close(stop); failed != nil {
			err = errors.Join(err, fmt.Errorf("removing the nodes: %w", failed))
		}
	}()
	if err := c.Start(ctx); err != nil {
		return nil, err
	}
	for node := range int32(o.Plan.Nodes) {
		s.Bootstrap = append(s.Bootstrap, c.Addr(node+1))
	}
	s.Bootstrap = slices.Compact(s.Bootstrap) // a gateway has one address for all
	s.Brokers, s.Prefix, s.Disposable = len(s.Bootstrap), attached.Prefix(id), true
	if p := o.Server; p != nil {
		s.Stated = probe.Stated{Client: p.Client, Replication: p.Replication, NoIdempotence: withoutIdempotence(*p), RequestTimeout: p.RequestTimeout}
	}
	return probe.Full(ctx, s)
}

// unrecorded is the sink of nodes that nobody judges by their events.
type unrecorded struct{}

func (unrecorded) Event(history.Event)      {}
func (unrecorded) Stats(history.NodeMetric) {}
