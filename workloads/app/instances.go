package app

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

// This file has the fault rebalance.

const (
	// stableFor is how long a group must have been without a join to count as stable.
	stableFor = time.Second
	// staysFor is how long an instance must live after its join.
	staysFor = 2 * time.Second
	// aloneWithin bounds the wait for the other instances to take over.
	aloneWithin = 15 * time.Second
	// rejoins is how often a single instance is told to rejoin. Its buffer may be empty at one.
	rejoins = 3
)

// complete reports whether all instances are in the group, if there is one.
func (r *trial) complete() bool {
	f := r.watch.Facts()
	if r.c.Instances == 1 || !isMember(f) {
		return true
	}
	connected := slices.DeleteFunc(r.watch.Members(), func(m traffic.Member) bool { return !m.Connected || !f.Consumes(m.Group) })
	return len(connected) >= len(r.running()) && time.Since(f.Rejoined) > stableFor
}

func (r *trial) awaitInstances() error {
	if came, err := r.await(r.patience(), r.complete); came || err != nil {
		return err
	}
	return &gaveUp{fmt.Sprintf("the %d instances have not formed a stable group", r.c.Instances),
		"if they need ports, folders or ids of their own, use {port} and {instance}; " + adviceLog}
}

func (r *trial) rebalance(a *attempt) error {
	r.feeder.setMode(busy)
	if r.c.Instances == 1 {
		return r.rejoin(a)
	}
	for _, crashes := range []bool{false, true} {
		if err := r.awaitInstances(); err != nil {
			return err
		}
		if err := r.leaveAndJoin(a, r.running()[0], crashes); err != nil || a.missed != "" {
			return err
		}
	}
	return r.awaitInstances()
}

// leaveAndJoin has one instance leave and come back while the others work.
func (r *trial) leaveAndJoin(a *attempt, b *boot, crashes bool) (err error) {
	if crashes {
		a.saw(1, "instance %d is killed while the others work", b.instance)
		_, err = r.end([]*boot{b}, history.AppKilled, "SIGKILL")
	} else {
		a.saw(1, "instance %d gets SIGTERM while the others work", b.instance)
		_, err = r.terminate([]*boot{b}, termWithin)
	}
	if err != nil {
		return err
	}
	if err := r.bury(); err != nil {
		return err
	}
	// Without a group nobody takes its partitions over, and a two-phase sink needs it back.
	if _, err := r.await(aloneWithin, r.flowsBeyond(r.ledger.Last())); err != nil {
		return err
	}
	joins, exits := r.watch.Facts().Joins, len(r.exits)
	if err := r.start(b.instance); err != nil {
		return err
	}
	// One instance may have several members, so their number does not show that all instances run.
	var since time.Time
	tries := func() int { return len(r.exits) - exits }
	was := 0
	stays, err := r.await(r.patience(), func() bool {
		f := r.watch.Facts()
		if tries() != was {
			was, joins, since = tries(), f.Joins, time.Time{}
		}
		switch {
		case !since.IsZero():
		case !isMember(f):
			since = time.Now().Add(r.startup)
		case f.Joins > joins:
			since = time.Now()
		}
		return tries() > maxEarlyExits || !since.IsZero() && time.Since(since) > staysFor
	})
	if !stays || tries() > maxEarlyExits {
		a.missed = fmt.Sprintf("instance %d did not run beside the others; if it needs a port or a folder of its own, use {port} or {instance}", b.instance)
		return err
	}
	a.saw(1, "instance %d has joined again", b.instance)
	return nil
}

// rejoin responds to heartbeats as a coordinator does when another member comes and goes.
func (r *trial) rejoin(a *attempt) error {
	for range rejoins {
		var told atomic.Int64
		end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
			if q.Request != history.RequestHeartbeat || !q.OfInput || !told.CompareAndSwap(0, time.Now().UnixNano()) {
				return traffic.Action{}
			}
			return traffic.Action{Refuse: kerr.RebalanceInProgress.Code}
		})
		came, err := r.await(r.patience(), func() bool { return told.Load() != 0 && r.watch.Facts().Rejoined.UnixNano() > told.Load() })
		if end(); !came {
			return err
		}
		a.saw(1, "a Heartbeat gets REBALANCE_IN_PROGRESS, and the application joins its group again")
		progress := r.ledger.Progress()
		if _, err := r.await(aloneWithin, func() bool { return r.ledger.Progress() > progress+len(r.ledger.Lanes) }); err != nil {
			return err
		}
	}
	return nil
}
