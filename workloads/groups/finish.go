package groups

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sync/errgroup"

	"soak/history"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/client"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/workload"
)

// Finish implements workload.Actor.
func (a *actor) Finish(ctx context.Context) error {
	if len(a.groups) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, script.FinishWithin)
	defer cancel()
	waits, cancel := context.WithTimeout(ctx, script.FinishWithin-script.FinalWithin)
	defer cancel()
	ends := a.readEnds(waits)
	var all errgroup.Group
	for _, g := range a.groups {
		all.Go(func() error {
			if err := g.drain(waits, ends); err != nil {
				return err
			}
			g.empty(script.LeaveWithin)
			return g.fetchFinal(ctx)
		})
	}
	defer a.stopWatching()
	return all.Wait()
}

// readEnds returns the high watermarks, nil if some partition does not tell its own. All groups
// read the same topics.
func (a *actor) readEnds(ctx context.Context) []history.PartitionOffset {
	ctx, cancel := context.WithTimeout(ctx, script.EndsWithin)
	defer cancel()
	for {
		ends := groupinfo.Ends(ctx, kadm.NewClient(a.admin), a.groups[0].Topics...)
		if ends != nil || !workload.Sleep(ctx, retryAfter) {
			return ends
		}
	}
}

// drain waits for the group to commit the ends. If it does not, new members try.
func (g *group) drain(ctx context.Context, ends []history.PartitionOffset) error {
	if g.await(ctx, ends) || ends == nil || ctx.Err() != nil {
		return nil
	}
	g.empty(script.LeaveWithin)
	g.replaced = true
	if err := g.fill(); err != nil {
		return err
	}
	g.await(ctx, ends)
	return nil
}

// await records one wait, and reports whether the group caught up.
func (g *group) await(ctx context.Context, ends []history.PartitionOffset) bool {
	wait, cancel := context.WithTimeout(ctx, g.CatchUp())
	defer cancel()
	p := &history.GroupEndOp{Group: g.name, Ends: ends, Replaced: g.replaced}
	op := &history.Operation{Client: g.Flavour + "-observer", Node: -1, Invoke: g.env.Now(), Tagged: history.Tag(p)}
	starts := client.Offsets{}
	for len(g.observer.behind(ends, starts)) > 0 && workload.Sleep(wait, script.ObserveEvery/5) {
		groupinfo.RaiseStarts(wait, g.admin, starts, g.Topics...)
	}
	p.Behind, op.Complete = g.observer.behind(ends, starts), g.env.Now()
	script.Settle(op, p)
	if op.Outcome == history.Failed && ctx.Err() == context.Canceled {
		return false // the run was interrupted, which says nothing about the group
	}
	caughtUp := op.Outcome == history.OK
	g.env.Record(op)
	return caughtUp
}

// fetchFinal asks on new connections, so that it finds today's coordinator.
func (g *group) fetchFinal(ctx context.Context) error {
	o, err := newObserver(g, true)
	if err != nil {
		return err
	}
	defer o.close()
	for !o.fetch(ctx) && workload.Sleep(ctx, retryAfter) {
	}
	return nil
}
