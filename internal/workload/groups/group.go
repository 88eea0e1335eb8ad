package groups

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/internal/workload"
	"soak/internal/workload/wire"
)

// fetchWait is how long a broker may hold a fetch that finds no records.
const fetchWait = time.Second

// group is one consumer group. One goroutine at a time changes its members.
type group struct {
	env     *workload.Env
	site    *wire.Site
	flavour Flavour
	name    string
	session time.Duration

	seats    []*member // nil while a member is away
	started  int       // members so far
	replaced bool      // new members are franz-go's, whatever the flavour
	commits  atomic.Int64
	observer *observer
}

// heartbeat is at most the usual 3 s. Members learn of a rebalance by it.
func (g *group) heartbeat() time.Duration { return min(g.session/6, 3*time.Second) }

// rebalanceTimeout leaves a member time for a commit that times out, which takes 5 s.
func (g *group) rebalanceTimeout() time.Duration { return g.session + 5*time.Second }

// fill starts a member on each empty seat.
func (g *group) fill() error {
	for seat, m := range g.seats {
		if m == nil {
			if err := g.start(seat); err != nil {
				return fmt.Errorf("starting a member of %s: %w", g.name, err)
			}
		}
	}
	return nil
}

func (g *group) start(seat int) error {
	g.started++
	var instance string
	if g.flavour == Static {
		instance = fmt.Sprintf("instance-%d", seat+1)
	}
	m := newMember(g, g.site.Line(fmt.Sprintf("%s-%d", g.flavour, g.started)), instance)
	if g.flavour == KafkaGo && !g.replaced {
		m.line.Library = history.KafkaGo
	}
	m.changed(history.MemberStarted) // before the library's first request
	c, err := connectMember(m)
	if err != nil {
		return err
	}
	g.seats[seat] = m
	go m.run(c)
	return nil
}

func connectMember(m *member) (consumer, error) {
	if m.line.Library == history.KafkaGo {
		return newReader(m), nil
	}
	return newFranz(m)
}

// churn plays episodes until ctx ends. It leaves no member stalled, but may leave a seat empty.
func (g *group) churn(ctx context.Context, s *schedule) error {
	for {
		e := s.next()
		if !workload.Sleep(ctx, e.rest) {
			return nil
		}
		m := g.seats[e.seat]
		switch e.change {
		case history.MemberStalled:
			m.stall(ctx, e.away)
			continue
		case history.MemberCrashed:
			m.crash()
		default:
			m.leave(leaveWithin)
		}
		g.seats[e.seat] = nil
		if !workload.Sleep(ctx, e.away) {
			return nil
		}
		if err := g.fill(); err != nil {
			return err
		}
		workload.Sleep(ctx, e.settle)
	}
}

// empty has all members leave.
func (g *group) empty(within time.Duration) {
	var leaving sync.WaitGroup
	for _, m := range g.seats {
		if m != nil {
			leaving.Go(func() { m.leave(within) })
		}
	}
	leaving.Wait()
	clear(g.seats)
}
