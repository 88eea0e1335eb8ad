package app

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/traffic"
)

const (
	// zombieLives is the least time after the thaw, for writes that need no commit.
	zombieLives = 3 * time.Second
	// lockedFor is how long a second copy may wait for the locks of a frozen one in a database.
	lockedFor = 8 * time.Second
)

// zombie lets members that have lost their partitions go on with the work in their hands.
func (r *trial) zombie(a *attempt) error {
	var frozen atomic.Int64 // the newest boot by then
	produces := len(r.watch.Facts().Writes) > 0
	freeze := func() {
		old := r.running()
		r.signal(syscall.SIGSTOP)
		a.saw(1, "the application is frozen with SIGSTOP")
		for _, b := range old {
			r.event(history.AppEventOp{Change: history.AppFrozen, Boot: b.number})
			frozen.Store(int64(b.number))
		}
	}
	end := r.watch.Aim(a.fault.ID, func(q *traffic.Request) traffic.Action {
		if len(q.Batches) > 0 && !a.hit() && r.runs(q.Boot) {
			freeze()
		}
		return traffic.Action{Hold: int64(q.Boot) <= frozen.Load() && lasting(q)}
	})
	switch links := r.busyLinks(); {
	case produces:
	case len(links) > 0: // the write arrives when the second copy has done that record
		endKafka, endLink := end, links[0].Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
			if w.Place != 1 || a.hit() {
				return dependency.Action{}
			}
			freeze()
			return dependency.Action{Delay: longest * r.patience()}
		})
		end = func() { endKafka(); endLink() }
	default:
		freeze()
	}
	defer end()
	if hit, err := r.awaitHit(a, r.requestWithin(), end); !hit {
		return err
	}
	old, mark, joins := r.running(), r.ledger.Last(), r.watch.Facts().Joins
	if err := r.evict(r.ctx, true); err != nil {
		return err
	}
	second, err := r.launch(r.c.Instances+1, true)
	if err != nil {
		return err
	}
	// The old copy's open transaction may hide the output, so writes count as well.
	works := func() bool {
		f := r.watch.Facts()
		behind, _ := r.ledger.Behind(mark)
		locked := len(r.links) > 0 && f.Joins > joins && time.Since(f.Rejoined) > lockedFor
		return f.Writer == second.number || len(behind) < len(r.ledger.Lanes) && !produces || locked
	}
	switch r.until(r.patience(), func() bool { return works() || concurrent.IsClosed(second.process.Exited) }); {
	case works():
		r.until(time.Second, never) // for its other partitions
		a.saw(1, "a second copy has taken over, and the first goes on with SIGCONT")
		r.thaw(a, old, end)
	case concurrent.IsClosed(second.process.Exited):
		a.missed = fmt.Sprintf("a second copy ended with %s; if it needs a port or a folder of its own, use {port} or {instance}", second.process.Status())
	default:
		a.missed = "no second copy took over"
	}
	return r.crash(a, end)
}

// thaw lets the frozen copies go on, until they have committed or given their work up. release ends
// the hold of their requests.
func (r *trial) thaw(a *attempt, old []*boot, release func()) {
	commits := &zombieCommits{newest: old[len(old)-1].number}
	for _, m := range r.watch.Members() { // the frozen ones were evicted and forgotten
		commits.rivals = append(commits.rivals, m.ID)
	}
	defer r.watch.Aim(a.fault.ID, commits.observe)()
	for _, b := range old {
		r.event(history.AppEventOp{Change: history.AppThawed, Boot: b.number})
	}
	release()
	r.signal(syscall.SIGCONT)
	r.until(zombieLives, never)
	exited := func() bool {
		return !slices.ContainsFunc(old, func(b *boot) bool { return !concurrent.IsClosed(b.process.Exited) })
	}
	if r.interval == 0 { // it makes no commits, so its writes are all that it can do
		r.until(min(r.ledger.Pace().Latency, r.patience()), exited)
		return
	}
	over := func() bool { return commits.state().over() || exited() && !commits.state().committed }
	if limit := r.requestWithin(); !over() {
		r.env.Say("waiting up to %s for the first copy to commit as a zombie", round(limit))
		r.until(limit, over)
	}
	switch {
	case commits.state().tried:
		a.saw(1, "the first copy has tried to commit")
	case exited():
		a.saw(1, "the first copy has ended by itself")
	default:
		a.missed = fmt.Sprintf("the thawed copy did not try to commit in %s; if it commits seldom, raise --patience", round(zombieLives+r.requestWithin()))
	}
}

// zombieState is how far the thawed copy has got.
type zombieState struct {
	tried     bool // to commit, or to end its transaction
	committed bool
	aborted   bool
	rivalled  bool // the second copy has committed, too
}

// over reports whether the effect could show. A refused commit may be sent again after a new join.
// A commit repeats no record until the second copy has committed its own transaction.
func (s zombieState) over() bool { return s.committed && s.rivalled || s.aborted && !s.committed }

// zombieCommits follows the commits of both copies. The proxy's goroutines share it.
type zombieCommits struct {
	newest int      // of the zombie's boots
	rivals []string // the members of the second copy

	mu           sync.Mutex
	transactions []string // the zombie's transactional ids
	now          zombieState
}

func (z *zombieCommits) state() zombieState {
	z.mu.Lock()
	defer z.mu.Unlock()
	return z.now
}

// observe changes no request.
func (z *zombieCommits) observe(q *traffic.Request) traffic.Action {
	ofOffsets := q.Request == history.RequestOffsetCommit || q.Request == history.RequestTxnOffsetCommit
	relevant := q.Request == history.RequestEndTxn || ofOffsets && q.OfInput
	if !relevant {
		return traffic.Action{}
	}
	z.mu.Lock()
	defer z.mu.Unlock()
	// A new connection of the zombie counts as the second copy's, so its names must tell.
	zombie := q.Boot <= z.newest || q.Member != "" && !slices.Contains(z.rivals, q.Member) ||
		q.Request == history.RequestEndTxn && slices.Contains(z.transactions, q.TransactionalID)
	if q.Request == history.RequestTxnOffsetCommit {
		// The two copies may have the same transactional id. Its last user ends the transaction.
		z.transactions = slices.DeleteFunc(z.transactions, func(id string) bool { return id == q.TransactionalID })
		if zombie {
			z.transactions = append(z.transactions, q.TransactionalID)
		}
	}
	z.now.tried = z.now.tried || zombie
	if q.Request == history.RequestTxnOffsetCommit {
		return traffic.Action{}
	}
	return traffic.Action{Answered: func(ok bool) {
		z.mu.Lock()
		defer z.mu.Unlock()
		switch {
		case q.Abort:
			z.now.aborted = z.now.aborted || zombie
		case ok && zombie:
			z.now.committed = true
		case ok:
			z.now.rivalled = true
		}
	}}
}
