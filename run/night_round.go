package run

import (
	"cmp"
	"context"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
	"soak/protocol/probe"
	"soak/run/internal/lent"
	"soak/run/internal/olddata"
	"soak/servers"
	"soak/workloads"
	"soak/workloads/connect"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

// round is what a Run has that borrows a night's cluster.
type round struct {
	night *Night
	last  bool

	stopped context.Context                  // ends when the whole night is to stop
	clients atomic.Pointer[workloads.Config] // without the round's taps
	like    atomic.Pointer[olddata.Like]     // nil unless the cluster has recovered, and was read
	looked  atomic.Bool                      // at the old data
	ending  atomic.Int64                     // when the nodes were told to stop; 0 if they live on
}

// spared is for the run loop. The last round may restart every node.
func (r *round) spared() int32 {
	if r == nil || r.last {
		return 0
	}
	return r.night.Spared()
}

// newCluster makes the run's cluster, or borrows that of its night. driver is what lies below.
func (r *Run) newCluster(cfg servers.Config) (c, driver chaos.Cluster, err error) {
	if r.o.round == nil {
		c, err = NewCluster(r.o.Driver, cfg)
		return c, c, err
	}
	n := r.o.round.night
	if n.cluster == nil {
		all := n.whole.config(n.logf) // the nodes are ready for the faults of any round
		all.Dir, all.Waits = filepath.Join(all.Dir, driverDir), cfg.Waits
		if n.cluster, err = lent.New(all, n.Folder.Logs(), r.o.newCluster); err != nil {
			return nil, nil, err
		}
	}
	return n.cluster.Lend(cfg.Sink, lent.Terms{Logs: r.Folder.Logs(), Ending: r.endRound}), n.cluster.Driver, nil
}

// askOnce spares later rounds the probe of the server.
func (r *Run) askOnce(ctx context.Context, brokers []connect.Broker) (*probe.Report, error) {
	if r.o.round == nil {
		return r.ask(ctx, brokers)
	}
	if known := r.o.round.night.probed.Load(); known != nil {
		return known, nil
	}
	report, err := r.ask(ctx, brokers)
	if err == nil && report.Cut == "" {
		r.o.round.night.probed.Store(report)
	}
	return report, err
}

// followLog watches until ctx ends. A night has one such watch for all its rounds, because a new
// one would begin with the entries of earlier rounds.
func (c *watched) followLog(ctx context.Context, watch func(context.Context, servers.Sink, func(string, ...any))) {
	if round := c.run.o.round; round != nil {
		round.night.cluster.Keep(func(ctx context.Context, sink servers.Sink) { watch(ctx, sink, round.night.logf) })
		return
	}
	c.polls.Go(func() { watch(ctx, c.sink, c.logf) })
}

// noteRecovery is called from the runner's goroutine whenever a phase begins.
func (r *Run) noteRecovery() {
	if r.o.round == nil || r.Desc.Phase(runloop.PhaseDrain).Name == "" || r.loop.Unrecovered() != "" {
		return
	}
	plan := r.o.Plan
	if f := r.fitted.Load(); f != nil {
		plan = f.Scenario
	}
	r.o.round.like.Store(&olddata.Like{Replicas: plan.Topics[0].Replication, MinISR: int(plan.Topics[0].MinInsyncReplicas)})
}

// endRound looks at the old data, and reports whether the night ends with this round.
func (r *Run) endRound(ctx context.Context) (last bool) {
	round := r.o.round
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(round.stopped, cancel)()
	if like := round.like.Load(); like != nil && round.stopped.Err() == nil {
		round.looked.Store(true) // without an operation, the round then cannot hold
		if err := r.keepOld(); err != nil {
			r.logf("%v", err)
		} else {
			round.night.old.Look(ctx, *like, r.recorder().Operation)
		}
	}
	if last = round.last || round.stopped.Err() != nil; last {
		round.night.closeOld(ctx)
		round.ending.Store(time.Now().UnixNano())
	}
	return last
}

// keepOld gives the night its own clients, once.
func (r *Run) keepOld() (err error) {
	n := r.o.round.night
	if n.old != nil {
		return nil
	}
	c := olddata.Config{Clients: *r.o.round.clients.Load(), Idempotence: r.load(r.o.Plan.Workloads).Produce.Idempotent}
	c.Clients.Seed, c.Clients.RunHash = n.Desc.Seed, n.Desc.RunHash
	if s := r.survey.Load(); s != nil {
		c.NoDeletion = s.Deletion.Impossible()
	}
	c.Groups = func(ctx context.Context, client *kgo.Client) bool {
		if _, has := statedOf(r.o.Server, workload.Groups); has != nil && !*has {
			return false
		}
		return coordinator.Probe{Client: client, Survey: r.survey.Load(), Needs: []workload.Feature{workload.Groups}}.Offered(ctx, "the server") == nil
	}
	n.old, err = olddata.New(c)
	return err
}

// describeRound is for after the runner has ended.
func (r *Run) describeRound() {
	if r.o.round != nil && r.o.round.looked.Load() {
		r.Desc.Payloads = append(r.Desc.Payloads, history.PayloadUse{Kind: history.KindOldData, Minimum: 1})
		r.Desc.LookedUntil = cmp.Or(r.o.round.ending.Load(), time.Now().UnixNano())
	}
}
