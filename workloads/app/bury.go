package app

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/app/internal/traffic"
)

// After a kill, Soak does at once what timeouts would do, so that a restart takes seconds. These
// shortcuts must never cause a loss that production would not have.

const (
	// reclaimWithin is how long a new start has, once it works, to finish the transactions of the
	// last. A two-phase sink, such as Flink's, commits them then.
	reclaimWithin = 3 * time.Second
	// joinWithin is above the usual heartbeat interval, in which living members learn of a join.
	joinWithin = 4 * time.Second
	// downWithin bounds a shortcut while a node is down, which may be the only coordinator.
	downWithin = 8 * time.Second
)

// burial is the state of the shortcuts.
type burial struct {
	nodeDown bool
	unburied bool // a shortcut has failed meanwhile

	buried   time.Time // the last time; zero: the orphans are dealt with
	reclaims time.Time // when the application first worked after that

	relieved time.Time // the last join that waited too long

	evicted, aborted bool // ever
}

// unlessNodeDown lets a step fail while Soak itself keeps a node down.
func (r *trial) unlessNodeDown(step func(context.Context) error) error {
	if !r.nodeDown {
		return step(r.ctx)
	}
	ctx, cancel := context.WithTimeout(r.ctx, downWithin)
	defer cancel()
	r.unburied = step(ctx) != nil || r.unburied
	return r.ctx.Err()
}

// bury removes the dead members from their groups. Open transactions wait for tidy.
func (r *trial) bury() error {
	r.buried, r.reclaims, r.unburied = time.Now(), time.Time{}, false
	return r.unlessNodeDown(func(ctx context.Context) error { return r.evict(ctx, len(r.running()) == 0) })
}

// evict removes all members, or only those whose connections have closed.
func (r *trial) evict(ctx context.Context, all bool) error {
	dead := slices.DeleteFunc(r.watch.Members(), func(m traffic.Member) bool { return m.Connected && !all })
	byHeartbeat := map[string]bool{}
	for _, m := range dead {
		if m.Heartbeat == kmsg.StreamsGroupHeartbeat || m.Heartbeat == kmsg.ShareGroupHeartbeat {
			if err := r.admin.leaveAs(ctx, m); err != nil {
				return err
			}
			byHeartbeat[m.Group], r.evicted = true, true
		}
	}
	for _, group := range r.watch.Facts().Groups {
		if byHeartbeat[group] {
			continue
		}
		n, err := r.admin.evict(ctx, group, func(id string) bool {
			return all || slices.ContainsFunc(dead, func(m traffic.Member) bool { return m.ID == id })
		})
		if r.evicted = r.evicted || n > 0; err != nil {
			return err
		}
	}
	r.watch.Forget(dead)
	return nil
}

// orphansDue reports whether the new start has had its chance to take the old transactions over.
// Beside other instances its work does not show, so it also gets the time of its first start.
func (b *burial) orphansDue(now time.Time, f traffic.Facts, starting time.Duration) bool {
	if b.buried.IsZero() || f.TwoPhase || !f.Working.After(b.buried) {
		return false
	}
	if b.reclaims.IsZero() {
		b.reclaims = now
	}
	return now.Sub(b.reclaims) > starting+reclaimWithin
}

// tidy removes what would block the output until a timeout: the member that a client has abandoned
// without an exit, and the transactions that a new start has left open.
func (r *trial) tidy() {
	f := r.watch.Facts()
	if !f.Joining.IsZero() && f.Joining != r.relieved && time.Since(f.Joining) > joinWithin {
		r.relieved = f.Joining
		_ = r.unlessNodeDown(func(ctx context.Context) error { return r.evict(ctx, false) }) // or its session ends it
	}
	var starting time.Duration
	if r.c.Instances > 1 {
		starting = r.startup
	}
	if r.nodeDown || len(r.running()) < r.c.Instances || !r.orphansDue(time.Now(), f, starting) {
		return
	}
	r.aborted = r.aborted || r.watch.Orphans() != nil
	r.buried = time.Time{}
	_ = r.abortOrphans(r.ctx) // if this fails, the timeout ends them
}

func (r *trial) abortOrphans(ctx context.Context) error {
	for _, id := range r.watch.Orphans() {
		if err := r.admin.fence(ctx, id, r.watch.Aborts); err != nil {
			return err
		}
	}
	return nil
}
