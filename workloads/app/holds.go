package app

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

const (
	// leastHold is above the usual 5 s of automatic commits, which may hide among manual ones.
	leastHold    = 6 * time.Second
	longestHold  = 20 * time.Second // below the usual request timeouts
	producerHold = 2 * time.Second
	// narrowTries is how often one write is held if others pass: those may be of other partitions.
	narrowTries = 3
)

// hold keeps writes back until the application commits beyond them, or has had its chance to. Then
// it kills the application. The zero value holds all Produce requests.
//
// A hold of all writes stops all workers alike, so none can commit past another. That takes a
// narrow one.
type hold struct {
	link  *link  // nil: Kafka
	topic string // only the writes to this one
	one   bool   // only one write
}

func holdEachTopic(_ *trial, f traffic.Facts) (all []turn) {
	for _, topic := range slices.Sorted(slices.Values(f.Writes[:min(len(f.Writes), maxTopics)])) {
		all = append(all, turn{target: topic, do: hold{topic: topic}.do})
	}
	return all
}

func holdOneOfEach(r *trial, f traffic.Facts) (all []turn) {
	if len(f.Writes) > 0 {
		all = append(all, turn{do: hold{one: true}.do})
	}
	for _, l := range r.busyLinks() {
		all = append(all, turn{target: l.Name, do: hold{link: &l, one: true}.do})
	}
	return all
}

func holdEachDependency(r *trial, _ traffic.Facts) (all []turn) {
	for _, l := range r.busyLinks() {
		all = append(all, turn{target: l.Name, do: hold{link: &l}.do})
	}
	return all
}

// grip is what a hold has kept back. The proxies' goroutines share it.
type grip struct {
	mu     sync.Mutex
	tokens []int
	began  time.Time
	passed time.Time // when another write last passed a narrow hold
}

// takes reports whether a write is held. A hold begins with one for which first is set.
func (g *grip) takes(h hold, tokens []int, first bool) (held, begins bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch begins = g.began.IsZero(); {
	case begins && !first:
		return false, false
	case begins:
		g.began = time.Now()
	case h.one:
		if first {
			g.passed = time.Now()
		}
		return false, false
	}
	g.tokens = append(g.tokens, tokens...)
	return true, begins
}

func (g *grip) holds() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.began.IsZero()
}

func (g *grip) has(t ledger.Token) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Contains(g.tokens, t.Number)
}

// blocks reports whether one held write has stopped all others, and whether any had passed it.
// Those get the time for a commit. If none passed, the wider holds have tested that.
func (g *grip) blocks(quiet, commit time.Duration) (blocks, passed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.passed.IsZero() {
		return time.Since(g.began) > quiet, false
	}
	return time.Since(g.passed) > quiet+commit, true
}

// holdLength is how long the application gets to commit. If it commits seldom, holdLength waits
// until the next commit is near.
func (r *trial) holdLength() (time.Duration, error) {
	length, facts := producerHold, r.watch.Facts()
	if r.interval > 0 {
		length = min(max(leastHold, r.interval*5/4+time.Second), longestHold, max(facts.WriteTimeout*4/5, leastHold))
	}
	if r.interval <= length-time.Second {
		return length, nil
	}
	due := r.interval - time.Since(facts.LastCommit)%r.interval
	if due < length/4 {
		due += r.interval
	}
	return length, r.pause(due - length/2)
}

func (h hold) do(r *trial, a *attempt) error {
	for try := 1; ; try++ {
		if again, err := h.once(r, a); !again || err != nil || try == narrowTries || r.counts != nil {
			return err
		}
		r.feeder.setMode(steady)
		if flowing, err := r.flows(r.ledger.Last(), r.patience()); !flowing {
			return err
		}
	}
}

// once reports whether another try may show more.
func (h hold) once(r *trial, a *attempt) (again bool, err error) {
	length, err := r.holdLength()
	if err != nil {
		return false, err
	}
	if h.one {
		r.feeder.setMode(busy) // all workers need a record
	}
	var g grip
	var ahead atomic.Bool
	covered := r.tooEarly(func(t ledger.Token) bool {
		return g.has(t) && (h.link != nil || h.topic != "" || !t.Sent) || h == hold{} && !t.Sent
	})
	endKafka := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if q.Request == history.RequestProduce && h.link == nil {
			return traffic.Action{Hold: h.takesProduce(r, a, &g, q)}
		}
		if t, is := covered(q); is && g.holds() {
			return traffic.Action{Answered: func(ok bool) {
				if ok && !ahead.Swap(true) {
					a.saw(1, "an OffsetCommit covers %s, which is not written yet", r.app.Token(t.Number))
				}
			}}
		}
		return traffic.Action{}
	})
	end := endKafka
	if h.link != nil {
		endLink := h.link.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
			held, begins := g.takes(h, w.Tokens, w.Place == 1)
			if begins {
				a.saw(1, "%s is held, %s", r.nameWrite(*h.link, w), h.others())
			}
			return dependency.Action{Hold: held}
		})
		end = func() { endKafka(); endLink() }
	}
	defer end()
	if hit, err := r.await(r.requestWithin(), g.holds); !hit {
		return false, err
	}
	quiet, passed := max(time.Second, 2*r.ledger.Pace().Gap, r.ledger.Pace().Latency), false
	if _, err := r.await(length, func() (blocks bool) {
		blocks, passed = g.blocks(quiet, r.interval)
		return ahead.Load() || h.one && blocks
	}); err != nil {
		return false, err
	}
	// If writes went on passing for the whole time, they were of all partitions.
	stopped, _ := g.blocks(quiet, 0)
	return passed && stopped && !ahead.Load(), r.crash(a, end)
}

func (h hold) takesProduce(r *trial, a *attempt, g *grip, q *traffic.Request) bool {
	tokens, writes := q.TokensFor(h.topic)
	if h.topic != "" && !writes {
		return false
	}
	held, begins := g.takes(h, tokens, writes)
	if begins {
		a.saw(1, "%s is held, %s", r.nameProduce(tokens), h.others())
	}
	return held
}

func (r *trial) nameProduce(tokens []int) string {
	if len(tokens) == 0 {
		return "a Produce request with counts"
	}
	return "a Produce request with " + r.app.Token(tokens[0])
}

func (h hold) others() string {
	switch {
	case h.one:
		return "while others pass"
	case h.topic != "":
		return "and so are all later ones to " + h.topic
	}
	return "and so are all later ones"
}
