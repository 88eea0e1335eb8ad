package app

import (
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"soak/history"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/traffic"
)

// This file has the faults that end the application's process.

const (
	// leastHold is above the usual 5 s of automatic commits, which may hide among manual ones.
	leastHold    = 6 * time.Second
	longestHold  = 20 * time.Second // below the usual request timeouts
	producerHold = 2 * time.Second
	aheadArmed   = 8 * time.Second
	offsetsLate  = 3 * time.Second
	zombieLives  = 3 * time.Second
	// respondWithin bounds the wait for the response to a request that is delivered.
	respondWithin = 5 * time.Second
)

// requestWithin bounds the wait for a request that the application sends all the time.
func (r *trial) requestWithin() time.Duration {
	return max(2*r.interval, 2*r.ledger.Pace().Latency) + r.c.Patience/4
}

// lasting reports whether a request changes what outlives the application.
func lasting(q *traffic.Request) bool {
	return slices.Contains([]history.Request{history.RequestProduce, history.RequestOffsetCommit, history.RequestTxnOffsetCommit, history.RequestEndTxn}, q.Request)
}

// unsent returns a function that finds a token which a commit covers, and which no broker has got.
// Tokens that earlier faults have lost do not count.
func (r *trial) unsent() func(*traffic.Request) (ledger.Token, bool) {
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
				if !t.Sent && covers(q.Offsets, t) {
					return t, true
				}
			}
		}
		return ledger.Token{}, false
	}
}

// hold keeps writes from the brokers until the application commits beyond them, or has had its
// chance to.
func (r *trial) hold(a *attempt) error {
	length, facts := producerHold, r.watch.Facts()
	if r.interval > 0 {
		length = min(max(leastHold, r.interval*5/4+time.Second), longestHold, max(facts.WriteTimeout*4/5, leastHold))
	}
	if r.interval > length-time.Second { // begin shortly before the next commit
		due := r.interval - time.Since(facts.LastCommit)%r.interval
		if due < length/4 {
			due += r.interval
		}
		if err := r.pause(due - length/2); err != nil {
			return err
		}
	}
	var ahead atomic.Bool
	unsent := r.unsent()
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if q.Request == history.RequestProduce {
			if !a.hit() && len(q.Batches) > 0 {
				a.saw(1, "a Produce request with %s is held, and so are all later ones", r.app.Token(q.Tokens()[0]))
			}
			return traffic.Action{Hold: a.hit()}
		}
		if t, is := unsent(q); is && a.hit() {
			return traffic.Action{Answered: func(ok bool) {
				if ok && !ahead.Swap(true) {
					a.saw(1, "an OffsetCommit covers %s, which no broker has got", r.app.Token(t.Number))
				}
			}}
		}
		return traffic.Action{}
	})
	defer end()
	if hit, err := r.await(r.requestWithin(), a.hit); !hit {
		return err
	}
	if _, err := r.await(length, ahead.Load); err != nil {
		return err
	}
	return r.crash(a, end)
}

// crashAt kills the application at the first request that is the one. The proxy freezes it there,
// and holds its later requests, so that it does not matter how long the kill takes.
func (r *trial) crashAt(a *attempt, within time.Duration, deliver bool, is func(*traffic.Request) bool) error {
	var done atomic.Bool
	var aimed atomic.Pointer[boot] // supervision may restart it
	aimed.Store(r.current)
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		switch b := aimed.Load(); {
		case a.hit():
			return traffic.Action{Hold: lasting(q)}
		case q.Boot != b.number || !is(q):
			return traffic.Action{}
		default:
			b.group.Signal(syscall.SIGSTOP)
		}
		if !deliver {
			a.saw(1, "an %s is kept from the broker", q.Request)
			done.Store(true)
			return traffic.Action{Hold: true}
		}
		a.saw(1, "an %s is delivered, and its response is kept from the application", q.Request)
		return traffic.Action{HoldResponse: true, Answered: func(bool) { done.Store(true) }}
	})
	defer end()
	_, err := r.await(within, func() bool {
		aimed.Store(r.current)
		return a.hit()
	})
	if !a.hit() {
		end() // a hit in this instant has frozen it, so look again
	}
	if err != nil || !a.hit() {
		return err
	}
	r.until(respondWithin, done.Load)
	return r.crash(a, end)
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
	unsent := r.unsent()
	return r.crashAt(a, max(aheadArmed, r.interval+time.Second), true, func(q *traffic.Request) bool {
		_, is := unsent(q)
		return is
	})
}

// afterCommit is all that can be aimed at a sink, whose writes no proxy sees.
func (r *trial) afterCommit(a *attempt) error {
	r.feeder.setMode(busy)
	if err := r.pause(time.Second); err != nil {
		return err
	}
	return r.crashAt(a, r.requestWithin(), true, advancingCommit)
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
			if q.Request == history.RequestFetch {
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
	_, err := r.await(r.c.Patience, fetches.Load)
	return err
}

func (r *trial) sigterm(a *attempt) error {
	a.saw(1, "SIGTERM is sent to the process group")
	how, err := r.terminate(termWithin)
	if err != nil {
		return err
	}
	a.saw(1, "the application has ended: %s", how)
	return r.restart()
}

// zombie lets a member that has lost its partitions go on with the work in its hands.
func (r *trial) zombie(a *attempt) error {
	old, produces := r.current, len(r.watch.Facts().Writes) > 0
	freeze := func() {
		old.group.Signal(syscall.SIGSTOP)
		a.saw(1, "the application is frozen with SIGSTOP")
		r.event(history.AppEventOp{Change: history.AppFrozen, Boot: old.number})
	}
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if q.Boot == old.number && len(q.Batches) > 0 && !a.hit() {
			freeze()
		}
		return traffic.Action{Hold: q.Boot == old.number && a.hit() && lasting(q)}
	})
	defer end()
	r.manual = true
	defer func() { r.manual = false }()
	if !produces {
		freeze()
	}
	if !r.until(r.requestWithin(), a.hit) {
		if end(); !a.hit() {
			return r.ctx.Err()
		}
	}
	mark := r.ledger.Last()
	if err := r.evict(); err != nil {
		return err
	}
	if err := r.start(); err != nil {
		return err
	}
	// The old copy's open transaction may hide the output, so writes count as well.
	second := r.current
	works := func() bool {
		behind, _ := r.ledger.Behind(mark)
		return r.watch.Facts().Writer == second.number || len(behind) < len(r.ledger.Lanes) && !produces
	}
	switch r.until(r.c.Patience/2, func() bool { return works() || closed(second.process.Exited) }); {
	case works():
		r.until(time.Second, func() bool { return false }) // for its other partitions
		a.saw(1, "a second copy has taken over, and the first goes on with SIGCONT")
		r.event(history.AppEventOp{Change: history.AppThawed, Boot: old.number})
		end()
		old.group.Signal(syscall.SIGCONT)
		r.until(zombieLives, func() bool { return false })
	case closed(second.process.Exited):
		a.missed = "a second copy cannot run beside the first: it ended with " + second.process.Status()
	default:
		a.missed = "no second copy took over"
	}
	return r.crash(a, end)
}
