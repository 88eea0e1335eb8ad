package process

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/chaos/late"
	"soak/history"
	"soak/internal/concurrent"
)

// holdFault makes single messages between nodes late, or one connection.
type holdFault struct {
	gates    *gates
	firstHit chan struct{}
	released chan struct{}
	holds    sync.WaitGroup

	// The lock of gates guards the rest.
	rule       *late.Rule
	heldOn     map[pair]int
	connection *connectionChoice // nil if the fault reads messages
}

// connectionChoice gives a quiet connection the same chance as a busy one: so many different ones
// pass before one is chosen.
type connectionChoice struct {
	skip   int
	until  time.Time // from then on, any will do
	passed []*gate
	chosen *gate
	// greeting is for how long a new connection passes. To hold its handshake would only make the
	// connect late.
	greeting time.Duration
}

// activeWithin is how often a connection must carry bytes for a fault to wait for it.
const activeWithin = time.Second

const shortestGreeting = 25 * time.Millisecond

// newHoldFault holds a whole connection if the nodes' messages cannot be read.
func (c *cluster) newHoldFault(s chaos.Spec) (faults.Effect, error) {
	all := c.gates
	all.mu.Lock()
	defer all.mu.Unlock()
	now := time.Now()
	f := &holdFault{gates: all, firstHit: make(chan struct{}), released: make(chan struct{}), heldOn: map[pair]int{}}
	f.rule = all.census.Rule(s, c.cfg.Nodes, c.cfg.Seed, now.UnixNano())
	if s.Kind == chaos.MessageDelay && all.speakKafka {
		return f, nil
	}
	if s.Message != "" && !s.Pairing.Optional {
		return nil, fmt.Errorf("%w: the nodes do not talk to each other in Kafka's protocol, or use TLS", chaos.ErrNotOffered)
	}
	active := 0
	for g := range all.open {
		if f.rule.Covers(g.link.from, g.link.to) && now.Sub(g.lastUsed) < activeWithin {
			active++
		}
	}
	f.connection = &connectionChoice{skip: int(f.rule.Draw("connection") * float64(active)), until: now.Add(activeWithin)}
	f.connection.greeting = shortestGreeting << int(4*f.rule.Draw("greeting"))
	return f, nil
}

func (c *connectionChoice) chooses(g *gate, now time.Time) bool {
	if c.chosen != nil {
		return c.chosen == g
	}
	if now.Sub(g.firstUsed) < c.greeting {
		return false
	}
	isNew := !slices.Contains(c.passed, g)
	if now.After(c.until) || isNew && len(c.passed) == c.skip {
		c.chosen = g
	} else if isNew {
		c.passed = append(c.passed, g)
	}
	return c.chosen == g
}

// take returns the record of what the fault holds of a connection's next bytes, or nil.
func (f *holdFault) take(g *gate, messages []late.Message, now time.Time) *history.LateMessage {
	if f.connection != nil {
		if !f.rule.Covers(g.link.from, g.link.to) || !f.connection.chooses(g, now) {
			return nil
		}
		messages = []late.Message{{From: g.link.from, To: g.link.to}}
	}
	for _, m := range messages {
		held := f.rule.Take(m, now.UnixNano())
		if held == nil {
			continue
		}
		if f.rule.Hits() == 1 {
			close(f.firstHit)
		}
		f.heldOn[g.link]++
		f.holds.Add(1)
		return held
	}
	return nil
}

func (f *holdFault) noteRelease(link pair, held *history.LateMessage) {
	f.gates.mu.Lock()
	defer f.gates.mu.Unlock()
	held.Released = time.Now().UnixNano()
	f.heldOn[link]--
	f.holds.Done()
}

// Inject returns at the first hit. The run loop heals a fault that has waited long enough for one.
func (f *holdFault) Inject(ctx context.Context) ([]history.Evidence, error) {
	armed := faults.Seen("before", 0, "waits for a message between nodes")
	f.arm()
	select {
	case <-f.firstHit:
	case <-f.released:
		return nil, chaos.ErrMissed
	case <-ctx.Done():
		return nil, fmt.Errorf("no such message came: %w", ctx.Err())
	}
	f.gates.mu.Lock()
	defer f.gates.mu.Unlock()
	return []history.Evidence{armed, f.rule.Confirmation()}, nil
}

func (f *holdFault) arm() {
	f.gates.mu.Lock()
	defer f.gates.mu.Unlock()
	if !f.isReleased() {
		f.gates.faults = append(f.gates.faults, f)
	}
}

func (f *holdFault) isReleased() bool { return concurrent.IsClosed(f.released) }

// Probe has nothing to look at: only this process can release a message.
func (f *holdFault) Probe(context.Context) ([]history.Evidence, error) { return nil, nil }

func (f *holdFault) Release(context.Context) error {
	f.Abandon()
	return nil
}

func (f *holdFault) Heal(context.Context) ([]history.Evidence, error) {
	f.Abandon()
	f.holds.Wait()
	f.gates.mu.Lock()
	defer f.gates.mu.Unlock()
	return f.rule.Ending(time.Now().UnixNano()), nil
}

func (f *holdFault) Abandon() {
	f.gates.mu.Lock()
	defer f.gates.mu.Unlock()
	if !f.isReleased() {
		close(f.released)
	}
	f.gates.faults = slices.DeleteFunc(f.gates.faults, func(other *holdFault) bool { return other == f })
}
