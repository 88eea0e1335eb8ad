package groups

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"golang.org/x/sync/errgroup"

	"soak/history"
	"soak/internal/workload"
	"soak/internal/workload/position"
)

// The runner gives Finish two minutes.
const (
	finishWithin = 115 * time.Second
	endsWithin   = 15 * time.Second
	finalWithin  = 15 * time.Second // kept for the final fetch, however long the waits take
	// catchUp is a group's time beyond one session, which a member that has just crashed may use up.
	catchUp = 25 * time.Second
)

// Finish implements workload.Actor.
func (a *actor) Finish(ctx context.Context) error {
	if len(a.groups) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, finishWithin)
	defer cancel()
	waits, cancel := context.WithTimeout(ctx, finishWithin-finalWithin)
	defer cancel()
	ends := a.readEnds(waits)
	var all errgroup.Group
	for _, g := range a.groups {
		all.Go(func() error {
			if err := g.drain(waits, ends); err != nil {
				return err
			}
			g.empty(leaveWithin)
			return g.fetchFinal(ctx)
		})
	}
	defer a.stopWatching()
	return all.Wait()
}

// readEnds returns the high watermarks, nil if some partition does not tell its own.
func (a *actor) readEnds(ctx context.Context) []history.PartitionOffset {
	ctx, cancel := context.WithTimeout(ctx, endsWithin)
	defer cancel()
	for {
		ends := position.Ends(ctx, kadm.NewClient(a.admin), a.env.Topics...)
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
	g.empty(leaveWithin)
	g.replaced = true
	if err := g.fill(); err != nil {
		return err
	}
	g.await(ctx, ends)
	return nil
}

// await records one wait, and reports whether the group caught up.
func (g *group) await(ctx context.Context, ends []history.PartitionOffset) bool {
	wait, cancel := context.WithTimeout(ctx, min(g.session, longestSession)+catchUp)
	defer cancel()
	p := &history.GroupEndOp{Group: g.name, Ends: ends, Replaced: g.replaced}
	op := &history.Operation{Client: string(g.flavour) + "-observer", Node: -1, Invoke: g.env.Now(), Tagged: history.Tag(p)}
	for len(g.observer.behind(ends)) > 0 && workload.Sleep(wait, observeEvery/5) {
	}
	p.Behind, op.Complete = g.observer.behind(ends), g.env.Now()
	switch {
	case ends == nil:
		op.Outcome, op.Error = history.Unknown, "the high watermarks could not be read"
	case len(p.Behind) == 0:
		op.Outcome = history.OK
	case ctx.Err() == context.Canceled:
		return false // the run was interrupted, which says nothing about the group
	default:
		op.Outcome, op.Error = history.Failed, fmt.Sprintf("the group is behind in %d of %d partitions", len(p.Behind), len(ends))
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
