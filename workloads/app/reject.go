package app

import (
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/workloads/app/internal/traffic"
)

// rejection is the code of a write that fails for good. Every client hands it to the application,
// and goes on. After an authorization error some fail later calls, and that exit hides the loss.
var rejection = kerr.InvalidRecord

// givesUpWithin is how long an application that has gone on may take to send a record again.
const givesUpWithin = 3 * time.Second

// rejectEach takes the outputs in turn, and then the topics in between: an application may check
// its writes to only some.
func rejectEach(r *trial, f traffic.Facts) (all []turn) {
	topics := slices.DeleteFunc(slices.Clone(f.Writes), func(topic string) bool { return !slices.Contains(r.c.Outputs, topic) })
	if len(topics) == 0 {
		topics = f.Writes[:1]
	}
	add := func(topic string, rare bool) {
		all = append(all, turn{target: topic, do: func(r *trial, a *attempt) error {
			a.rare = rare // not the turn: a miss says nothing about the next topic
			return r.reject(a, topic)
		}})
	}
	for _, topic := range slices.Sorted(slices.Values(topics)) {
		add(topic, false)
	}
	for _, topic := range f.Carries {
		if !slices.Contains(topics, topic) && r.readsItself(f, r.admin.topicName(r.ctx, topic)) {
			add(topic, true) // it may be one for retries
		}
	}
	return all
}

// rejected are the records of the first write that was rejected. The proxy's goroutines share it.
type rejected struct {
	// all is set if later records fail too. Else they pass, which shows an application that checks
	// only the last write of a batch, or that puts up with a few errors.
	all bool

	mu     sync.Mutex
	tokens []int
	last   time.Time // when they were last sent
}

// takes reports whether a write is rejected, and whether it is the first.
func (x *rejected) takes(tokens []int) (taken, first bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if first = x.last.IsZero(); first {
		x.tokens = tokens
	}
	again := slices.ContainsFunc(tokens, func(n int) bool { return slices.Contains(x.tokens, n) })
	if first || again {
		x.last = time.Now()
	}
	return first || again || x.all, first
}

// abandoned returns the tokens if the application no longer sends them.
func (x *rejected) abandoned() (tokens []int, is bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.tokens, time.Since(x.last) > givesUpWithin
}

// reject lasts until the application exits, has gone on without the records, or has retried for the
// time of an outage. No kill follows, as that might bring the records back.
func (r *trial) reject(a *attempt, topic string) error {
	// If later records passed, even an application that exits at once would lose its order.
	x := rejected{all: r.c.Ordered || r.counts != nil}
	from := 0
	if !x.all { // a fast application has batches only in a burst
		from = r.feeder.burst()
	}
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		tokens, writes := q.TokensFor(topic)
		early := len(tokens) > 0 && slices.Max(tokens) < from && !a.hit()
		if !writes || q.Acks == 0 || early {
			return traffic.Action{}
		}
		taken, first := x.takes(tokens)
		if first {
			a.saw(1, "%s to %s gets %s, which clients do not retry", r.nameProduce(tokens), topic, rejection.Message)
		}
		if !taken {
			return traffic.Action{}
		}
		return traffic.Action{Refuse: rejection.Code, RefuseOnly: topic}
	})
	defer end()
	r.cutOff = true
	defer func() { r.cutOff = false }()
	exits := len(r.exits)
	if hit, err := r.awaitHit(a, r.requestWithin(), end); !hit || len(r.exits) > exits {
		return err
	}
	return r.awaitExit(r.c.Outage, func() bool {
		tokens, abandoned := x.abandoned()
		return abandoned && !slices.ContainsFunc(tokens, r.waits)
	})
}

// waits reports whether the application has neither output a later record than this one, nor
// committed beyond it.
func (r *trial) waits(token int) bool {
	t := r.ledger.Token(token)
	return !t.Overtaken && !covers(r.polledCommits(r.watch.Facts().Groups), t)
}
