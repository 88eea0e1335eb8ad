package script

import (
	"fmt"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
)

// group is one consumer group. One task at a time changes its members.
type group struct {
	Group
	env        *actor.Env
	name       string
	partitions []history.TopicPartition

	seats   []*process // nil while a member is away
	started int        // members so far
	commits int
	working actor.Event // a commit was acknowledged

	observer *actor.Client
	highest  client.Offsets // that the observer has seen
}

// begin has the others join a member that is at work. Simulated processes start in the same
// instant, so a group whose members stay would else never rebalance.
func (g *group) begin() {
	g.seat(0)
	g.env.Until(g.env.LoadOver, func() { g.env.Wait(&g.working) })
	g.fill()
}

// fill starts a member on each empty seat.
func (g *group) fill() {
	for seat, p := range g.seats {
		if p == nil {
			g.seat(seat)
		}
	}
}

func (g *group) seat(n int) {
	g.started++
	g.seats[n] = g.start(fmt.Sprintf("%s-%d", g.Flavour, g.started), g.Instance(n))
}

// churn plays episodes until the load is over. It leaves no member stalled, but may leave a seat
// empty.
func (g *group) churn(s *Schedule) {
	over := g.env.LoadOver
	for e := s.Next(); !g.env.WaitFor(over, e.Rest); e = s.Next() {
		p := g.seats[e.Seat]
		switch e.Change {
		case history.MemberStalled:
			p.stall(e.Away)
			continue
		case history.MemberCrashed:
			p.end(history.MemberCrashed)
		default:
			p.leave()
		}
		g.seats[e.Seat] = nil
		if g.env.WaitFor(over, e.Away) {
			return
		}
		g.fill()
		g.env.WaitFor(over, e.Settle)
	}
}

// empty has all members leave.
func (g *group) empty() {
	g.env.Each(len(g.seats), func(seat int) {
		if p := g.seats[seat]; p != nil {
			p.leave()
		}
	})
	clear(g.seats)
}
