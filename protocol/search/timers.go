package search

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// Most sequences let no timer run out. In the others, one member's session or one producer's
// transactions are brief, and a step waits until they have ended. Only one timer of a group is
// brief, as the end of one would else start the next.

// outwait stops no node, so each sequence waits for itself.
const outwait disruption = "wait until the time-outs of 6 s have passed"

const (
	briefMillis = 6000 // the shortest session that Kafka allows by default
	brief       = briefMillis * time.Millisecond
	// headroom is how long a brief timer may run without a wait. After that, it could end between
	// any two steps, so the sequence ends unjudged.
	headroom = 2 * brief / 3
	// A transaction ends when the server next looks for old ones. This is Kafka's default for that.
	usualSweep = 10 * time.Second
	lateness   = 5 * time.Second
)

// mortals chooses whose timer is brief.
func (g *generator) mortals() {
	switch g.rand.Intn(5) {
	case 0, 1:
		g.mortal = []string{"m2"}
	case 2, 3:
		g.mortal = []string{"p3"}
	default:
		g.mortal = []string{"m2", "p3"}
	}
	if slices.Contains(g.mortal, "m2") {
		if g.weights[ofMembers] = 10; g.static { // they replace each other
			g.mortal = append(g.mortal, "m3")
		}
	}
	if slices.Contains(g.mortal, "p3") {
		g.weights[ofTransactions] = 10
	}
	g.grace = g.rand.Between(2, 10)
}

func (g *generator) lacksMortal() bool {
	return g.grace > 0 && slices.Contains(g.mortal, "m2") && !g.world.ticking()
}

func (a *aim) mortalMember() bool {
	a.member, a.group = "m2", groupsOfMembers["m2"]
	return a.rand.OneIn(30) // the move is urgent, and others must still get their turn
}

// briefOr is the role of a time-out.
func briefOr(usual func(*aim) any) func(*aim) any {
	return func(a *aim) any {
		if slices.Contains(a.mortal, a.step.actor) {
			return briefMillis
		}
		return usual(a)
	}
}

// outwaits queues the wait, if its time has come. A sequence has one, and few changes after it.
func (g *generator) outwaits() bool {
	if g.grace == 0 || !g.world.ticking() {
		return false
	}
	if g.grace--; g.grace > 0 && g.changes > 0 {
		return false
	}
	g.grace, g.changes = 0, g.rand.Between(4, 10)
	g.queue = append(g.queue, func() *step {
		g.queue = append(g.readAll(), func() *step {
			if !g.world.ticking() {
				g.mortal = nil
			}
			return nil
		})
		return &step{disruption: outwait}
	})
	return true
}

// ticking is true while a brief timer may run.
func (w *world) ticking() bool {
	for _, m := range w.members {
		if m.brief && m.phase != outside {
			return true
		}
	}
	return len(w.briefTransactions()) > 0
}

func (w *world) briefTransactions() (producers []*producer) {
	for _, p := range w.producers {
		if p.brief && !p.expired && (p.open || p.doubtful) {
			producers = append(producers, p)
		}
	}
	return producers
}

// expire notes what a client would assume after the wait.
func (w *world) expire() {
	for _, m := range w.members {
		if m.brief && m.phase != joining && m.phase != syncing { // a member that waits for a response stays
			m.phase = outside
		}
	}
	for _, p := range w.briefTransactions() {
		p.open, p.expired = false, true
	}
}

// overdue is true once a brief timer has run for too long.
func (p *play) overdue() bool {
	return !p.ticks.IsZero() && p.stage.cluster.Now().Sub(p.ticks) > headroom
}

// noteTicking follows a step that began at the given time.
func (p *play) noteTicking(s *step, began time.Time) {
	switch {
	case !p.world.ticking():
		p.ticks = time.Time{}
	case p.ticks.IsZero() && s.changes():
		p.ticks = began
	}
}

// outwait lets other plays have the machine meanwhile.
func (p *play) outwait(ctx context.Context, i int) {
	const margin, pause = time.Second, 250 * time.Millisecond
	p.results = append(p.results, result{void: true})
	c := p.stage.cluster
	began := c.Now()
	p.aside(func() {
		c.Sleep(ctx, brief+margin)
		for end := c.Now().Add(p.stage.traits.sweep + lateness); ctx.Err() == nil && c.Now().Before(end) && p.mayBeOpen(ctx); {
			c.Sleep(ctx, pause)
		}
	})
	p.waited += c.Now().Sub(began)
	p.world.expire()
	p.seen, p.before, p.ticks = nil, nil, time.Time{}
	p.collect(ctx, i)
}

// mayBeOpen is false once the server says that the brief transactions have ended.
func (p *play) mayBeOpen(ctx context.Context) bool {
	return slices.ContainsFunc(p.world.briefTransactions(), func(by *producer) bool {
		req := &kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{p.world.fullName(by.transactional)}}
		coordinator := p.coordinator(ctx, request.OfTransaction, by.transactional)
		resp, _ := p.stage.ask(ctx, coordinator, req, p.pace.response).(*kmsg.DescribeTransactionsResponse)
		return resp == nil || len(resp.TransactionStates) != 1 ||
			!slices.Contains([]string{"Empty", "CompleteAbort", "CompleteCommit"}, resp.TransactionStates[0].State)
	})
}
