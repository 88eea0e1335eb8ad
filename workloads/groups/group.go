package groups

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/wire"
	"soak/workloads/workload"
)

// fetchWait is how long a broker may hold a fetch that finds no records.
const fetchWait = time.Second

// group is one consumer group. One goroutine at a time changes its members.
type group struct {
	script.Group
	env   *workload.Env
	site  *wire.Site
	admin *kadm.Client // for requests that are no part of the history
	name  string

	byName kgo.Opt // for its observers

	seats    []*member // nil while a member is away
	started  int       // members so far
	replaced bool      // new members are franz-go's, whatever the flavour
	commits  atomic.Int64
	observer *observer
}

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
	m := newMember(g, g.site.Line(fmt.Sprintf("%s-%d", g.Flavour, g.started)), g.Instance(seat))
	if g.KafkaGo && !g.replaced {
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
func (g *group) churn(ctx context.Context, s *script.Schedule) error {
	for {
		e := s.Next()
		if !workload.Sleep(ctx, e.Rest) {
			return nil
		}
		m := g.seats[e.Seat]
		switch e.Change {
		case history.MemberStalled:
			m.stall(ctx, e.Away)
			continue
		case history.MemberCrashed:
			m.crash()
		default:
			m.leave(script.LeaveWithin)
		}
		g.seats[e.Seat] = nil
		if !workload.Sleep(ctx, e.Away) {
			return nil
		}
		if err := g.fill(); err != nil {
			return err
		}
		workload.Sleep(ctx, e.Settle)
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
