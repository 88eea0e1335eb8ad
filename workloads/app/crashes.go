package app

import (
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/history"
	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

// This file has the faults that end the application's process.

const (
	aheadArmed  = 8 * time.Second
	offsetsLate = 3 * time.Second
	signalTaken = 300 * time.Millisecond
	burstWithin = 5 * time.Second
	// respondWithin bounds the wait for the response to a request that is delivered.
	respondWithin = 5 * time.Second
)

// requestWithin bounds the wait for a request that the application sends all the time.
func (r *trial) requestWithin() time.Duration {
	return max(2*r.interval, 2*r.ledger.Pace().Latency) + r.patience()/4
}

// lasting reports whether a request changes what outlives the application.
func lasting(q *traffic.Request) bool {
	return slices.Contains([]history.Request{history.RequestProduce, history.RequestOffsetCommit, history.RequestTxnOffsetCommit, history.RequestEndTxn}, q.Request)
}

// tooEarly returns a function that finds a token which a commit covers, and which is not written
// yet. Tokens that earlier faults have lost do not count.
func (r *trial) tooEarly(unwritten func(ledger.Token) bool) func(*traffic.Request) (ledger.Token, bool) {
	from := r.ledger.Last()
	for _, t := range slices.Backward(r.ledger.Missing(0, from)) {
		if t.Overtaken {
			break
		}
		from = t.Number - 1
	}
	return func(q *traffic.Request) (ledger.Token, bool) {
		if q.Request == history.RequestOffsetCommit {
			for _, t := range r.ledger.Missing(from, r.ledger.Last()) {
				if unwritten(t) && covers(q.Offsets, t) {
					return t, true
				}
			}
		}
		return ledger.Token{}, false
	}
}

// crashAt kills the application at the first request that is the one. The proxy freezes it there,
// and holds its later requests, so that it does not matter how long the kill takes.
func (r *trial) crashAt(a *attempt, within time.Duration, deliver bool, is func(*traffic.Request) bool) error {
	var done atomic.Bool
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		switch {
		case a.hit():
			return traffic.Action{Hold: lasting(q)}
		case !r.runs(q.Boot) || !is(q):
			return traffic.Action{}
		}
		r.signal(syscall.SIGSTOP)
		if !deliver {
			a.saw(1, "an %s is kept from the broker", q.Request)
			done.Store(true)
			return traffic.Action{Hold: true}
		}
		a.saw(1, "an %s is delivered, and its response is kept from the application", q.Request)
		return traffic.Action{HoldResponse: true, Answered: func(bool) { done.Store(true) }}
	})
	defer end()
	if hit, err := r.awaitHit(a, within, end); !hit {
		return err
	}
	r.until(respondWithin, done.Load)
	return r.crash(a, end)
}

// awaitHit ends the aim if nothing has come. A fault that has hit must be carried through.
func (r *trial) awaitHit(a *attempt, within time.Duration, end func()) (bool, error) {
	_, err := r.await(within, a.hit)
	if !a.hit() {
		end() // it may hit in this instant, so look again
	}
	return err == nil && a.hit(), err
}

func advancingCommit(q *traffic.Request) bool {
	return q.Request == history.RequestOffsetCommit && q.Advances
}

func committingEnd(q *traffic.Request) bool { return q.Request == history.RequestEndTxn && !q.Abort }

func (r *trial) beforeCommit(a *attempt) error {
	return r.crashAt(a, r.requestWithin(), false, advancingCommit)
}

func (r *trial) beforeEnd(a *attempt) error {
	return r.crashAt(a, r.requestWithin(), false, committingEnd)
}

func (r *trial) afterEnd(a *attempt) error {
	return r.crashAt(a, r.requestWithin(), true, committingEnd)
}

// ahead needs many commits: a race in a client may put one in a hundred ahead.
func (r *trial) ahead(a *attempt) error {
	r.feeder.setMode(busy)
	unsent := r.tooEarly(func(t ledger.Token) bool { return !t.Sent })
	return r.crashAt(a, max(aheadArmed, r.interval+time.Second), true, func(q *traffic.Request) bool {
		_, is := unsent(q)
		return is
	})
}

// afterCommit can be aimed at a sink whose writes no proxy sees.
func (r *trial) afterCommit(a *attempt) error {
	r.feeder.setMode(busy)
	if err := r.pause(time.Second); err != nil {
		return err
	}
	return r.crashAt(a, r.requestWithin(), true, advancingCommit)
}

// blindKills has many turns for a sink that keeps its offsets itself, and whose writes no proxy
// sees. Together they take about blindFor.
func blindKills(r *trial, f traffic.Facts) []turn {
	const (
		fewest, most = 5, 20
		blindFor     = time.Minute
	)
	all := []turn{{do: (*trial).sigkill}}
	if r.interval > 0 || len(f.Writes) > 0 || len(r.busyLinks()) > 0 {
		return all
	}
	for range min(max(int(blindFor/(r.startup+2*time.Second)), fewest), most) - 1 {
		all = append(all, turn{do: (*trial).killInBurst})
	}
	return all
}

// killInBurst waits until the application has the records of a burst in hand. A fast sink is idle
// at most other moments.
func (r *trial) killInBurst(a *attempt) error {
	middle := r.feeder.burst()
	if _, err := r.await(time.Second, func() bool { return r.watch.HasFetched(r.ledger.Token(middle).At) }); err != nil {
		return err
	}
	return r.crash(a, nil)
}

// sigkill also reaches a sink that keeps its offsets itself.
func (r *trial) sigkill(a *attempt) error {
	r.feeder.setMode(busy)
	if err := r.pause(time.Second); err != nil {
		return err
	}
	return r.crash(a, nil)
}

// slowOffsets is for clients that take a late response for a missing offset, and start at the end.
func (r *trial) slowOffsets(a *attempt) error {
	var first time.Time
	var fetches atomic.Bool
	end := func() {}
	defer func() { end() }()
	if err := r.crash(nil, func() {
		end = r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
			if !q.OfInput {
				return traffic.Action{}
			}
			if q.Request == history.RequestFetch && !first.IsZero() {
				fetches.Store(true)
			}
			// The window ends, or a client that asks again would wait for ever.
			if q.Request != history.RequestOffsetFetch || !first.IsZero() && time.Since(first) > offsetsLate {
				return traffic.Action{}
			}
			if first.IsZero() {
				first = time.Now()
				a.saw(1, "the response to an OffsetFetch is delayed by %s", offsetsLate)
			}
			return traffic.Action{DelayResponse: offsetsLate}
		})
	}); err != nil {
		return err
	}
	flows := r.flowsBeyond(r.ledger.Last())
	_, err := r.await(r.patience(), func() bool { return fetches.Load() || flows() })
	a.rare = r.interval == 0 && !a.hit() // it has its own offsets, and asks only while it has none
	return err
}

// sigterm comes in the middle of a burst of input, so that the application has a batch in hand.
func (r *trial) sigterm(a *attempt) error {
	middle := r.feeder.burst()
	signal := sync.OnceFunc(func() {
		a.saw(1, "SIGTERM is sent to the process group")
		r.askToEnd(r.running())
	})
	// The write waits until the application has had time to take the signal.
	var due atomic.Bool
	reached := func(tokens []int) bool {
		is := slices.ContainsFunc(tokens, func(n int) bool { return n >= middle }) && !due.Swap(true)
		if is {
			signal()
		}
		return is
	}
	ends := []func(){r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if reached(q.Tokens()) {
			return traffic.Action{DelayResponse: signalTaken}
		}
		return traffic.Action{}
	})}
	for _, l := range r.links {
		ends = append(ends, l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
			if reached(w.Tokens) {
				return dependency.Action{Delay: signalTaken}
			}
			return dependency.Action{}
		}))
	}
	defer func() {
		for _, end := range ends {
			end()
		}
	}()
	progress := r.ledger.Progress()
	blind := len(r.watch.Facts().Writes) == 0 && !slices.ContainsFunc(r.links, func(l link) bool { return l.Facts().Tokens })
	blind = blind || r.counts != nil
	r.until(min(r.requestWithin(), burstWithin), func() bool { return due.Load() || blind && r.ledger.Progress() > progress })
	signal()
	how, err := r.terminate(r.running(), termWithin)
	if err != nil {
		return err
	}
	a.saw(1, "the application has ended: %s", how)
	return r.restart()
}
