package app

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/app/internal/ledger"
)

// Once the promise is broken, no wait for a backlog can change the verdict. A slow application
// would renew such a wait with each small step, so these questions cut it short.

// passing is when a missing token was first seen to be passed, and the newest token by then.
type passing struct {
	at     time.Time
	newest int
}

// passings are those of all missing tokens that the application has passed.
type passings struct {
	since map[int]passing
	boots int
}

// see takes those of the moment. If one has come out late, or the application has restarted, the
// others may follow, and their time begins anew.
func (p *passings) see(now passing, passed []int, boots int) {
	since, kept := map[int]passing{}, 0
	for _, n := range passed {
		if _, known := p.since[n]; known {
			kept++
		}
	}
	for _, n := range passed {
		since[n] = now
		if at, known := p.since[n]; known && kept == len(p.since) && boots == p.boots {
			since[n] = at
		}
	}
	p.since, p.boots = since, boots
}

// dealtWith is the last token before which each one is out, or was passed a whole patience ago.
func (r *trial) dealtWith() int {
	last := r.ledger.Last()
	missing := r.ledger.Missing(0, last)
	var passed []int
	if slices.ContainsFunc(missing, func(t ledger.Token) bool { return t.Overtaken }) {
		commits := r.polledCommits(r.watch.Facts().Groups)
		for _, t := range missing {
			if r.passed(t, commits) {
				passed = append(passed, t.Number)
			}
		}
	}
	r.passings.see(passing{time.Now(), last}, passed, r.boots)
	for _, t := range missing {
		p, is := r.passings.since[t.Number]
		if !is || time.Since(p.at) < r.patience() || r.mayBeQueued(t, p) {
			return t.Number - 1
		}
	}
	return last
}

// mayBeQueued reports whether a token may still wait behind the backlog of the time when it was
// passed: in a topic for retries, in a dependency, or in a share group.
func (r *trial) mayBeQueued(t ledger.Token, p passing) bool {
	hasQueue := t.Sent || len(r.links) > 0 || r.interval == 0
	return hasQueue && !r.flowsBeyond(p.newest)()
}

// loses reports whether a record has stayed behind for the patience, while the application works.
// One that has stalled gets a restart first, which may bring the record.
func (r *trial) loses() bool {
	if !r.calmed || r.counts != nil || r.c.Expect == history.AtMostOnce {
		return false
	}
	lost := r.ledger.Missing(0, r.dealtWith()) != nil
	_, moved := r.ledger.Behind(maxTokens)
	return lost && time.Since(moved) < r.patience()/2
}

func (r *trial) repeats() bool {
	return r.c.Expect != history.AtLeastOnce && r.ledger.Repeated() != nil
}

func (r *trial) surelyBroken() bool { return r.repeats() || r.loses() }

// cutShort judges only what is known so far. The backlog is not lost.
func (r *trial) cutShort() { r.decided, r.waited = r.dealtWith(), r.patience() }
