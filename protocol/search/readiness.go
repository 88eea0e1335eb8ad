package search

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// readiness is how much of Metadata is as it should be. Each level includes those before it.
type readiness int

const (
	unready       readiness = iota
	brokersListed           // each broker lists those that are up
	leadersKnown            // each partition has a leader that is up
	inSync                  // each ISR has just the replicas that are up
)

const usualRecovery = 90 * time.Second

const readinessPause = 250 * time.Millisecond

// learnReadiness finds out how much of Metadata is right on healthy nodes. It would be in vain to
// wait for more after a disruption. If a node crashes at this, a sequence will show why.
func (st *stage) learnReadiness(ctx context.Context) error {
	c := st.cluster
	if c.Crashed() != nil {
		st.healthy = inSync
		return nil
	}
	st.healthy = unready
	for end := c.Now().Add(confirming.lag); ctx.Err() == nil && c.Crashed() == nil; c.Sleep(ctx, readinessPause) {
		st.healthy = max(st.healthy, st.readiness(ctx, c.Brokers(), false))
		if st.healthy == inSync || c.Now().After(end) {
			break
		}
	}
	if st.healthy == unready { // a slow response says nothing about its fields
		st.healthy = inSync
	}
	if c.Crashed() != nil {
		return st.renew(ctx)
	}
	return nil
}

// awaitRecovery waits until Metadata is as right as this server gets it. If the nodes do not
// recover, the next steps say what is wrong. It ends early once no play has time for a step.
func (st *stage) awaitRecovery(ctx context.Context, up int, isLate func() bool) {
	const unlisting = 15 * time.Second // a server may go on listing a broker that is down
	c := st.cluster
	for began := c.Now(); ctx.Err() == nil && c.Crashed() == nil; c.Sleep(ctx, readinessPause) {
		waited := c.Now().Sub(began)
		st.followIDs(ctx)
		now := st.readiness(ctx, c.Brokers()[:up], waited < unlisting)
		best, isStuck := st.stuckAt[up]
		switch {
		case now >= st.healthy:
			st.unwell = false
			delete(st.stuckAt, up)
			return
		case isStuck && now >= best && waited > unlisting:
			st.unwell = false
			return
		case waited > st.recovery && now > unready:
			st.stuckAt[up] = now
		}
		st.unwell = waited > st.recovery || isLate()
		if st.unwell {
			return
		}
	}
}

// readiness is the lowest level in the responses of the brokers that are up.
func (st *stage) readiness(ctx context.Context, up []int32, onlyThose bool) readiness {
	level := inSync
	for _, broker := range up {
		resp, _ := st.ask(ctx, broker, kmsg.NewPtrMetadataRequest(), time.Second).(*kmsg.MetadataResponse)
		if resp == nil || resp.ErrorCode != 0 || len(resp.Brokers) < len(up) || (onlyThose && len(resp.Brokers) > len(up)) {
			return unready
		}
		for _, t := range resp.Topics {
			level = min(level, readinessOf(t, up))
		}
	}
	return level
}

// readinessOf passes over a partition whose only replica is down.
func readinessOf(t kmsg.MetadataResponseTopic, up []int32) readiness {
	if t.ErrorCode != 0 {
		return brokersListed
	}
	level := inSync
	for _, p := range t.Partitions {
		behind := func(id int32) bool { return slices.Contains(up, id) != slices.Contains(p.ISR, id) }
		switch {
		case len(p.Replicas) == 1 && !slices.Contains(up, p.Replicas[0]):
		case p.ErrorCode != 0 || !slices.Contains(up, p.Leader):
			return brokersListed
		case slices.ContainsFunc(p.Replicas, behind):
			level = leadersKnown
		}
	}
	return level
}
