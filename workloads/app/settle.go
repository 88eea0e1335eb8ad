package app

import (
	"slices"
	"time"

	"soak/history"
	"soak/workloads/app/internal/ledger"
)

// polledCommits are the committed offsets of the input, for a loop. They may be a little old.
func (r *trial) polledCommits(groups []string) []history.PartitionOffset {
	return r.admin.polledCommits(r.ctx, groups, r.c.Inputs)
}

// passed reports whether the application has left a missing token behind. A commit alone does not
// show that, as the record may be in work. Nor does a later output: a restart may bring it back.
func (r *trial) passed(t ledger.Token, commits []history.PartitionOffset) bool {
	return t.Overtaken && (t.At.Topic == "" || r.interval == 0 || covers(commits, t))
}

func covers(commits []history.PartitionOffset, t ledger.Token) bool {
	return t.At.Offset >= 0 && slices.ContainsFunc(commits, func(c history.PartitionOffset) bool {
		return c.TopicPartition == t.At.TopicPartition && c.Offset > t.At.Offset
	})
}

// grace is how long workers and batches may reorder records in the ordinary way.
func (r *trial) grace() time.Duration {
	return max(r.patience()/10, 3*time.Second, min(2*r.ledger.Pace().Latency, r.patience()))
}

// outlook is what a wait for missing tokens depends on.
type outlook struct {
	missing int
	waiting int // those of them that the application has not passed
	boots   int
}

// vigil decides when missing tokens are lost. Late is not lost: a relay, a lease or a retry may
// deliver a record long after later ones. So only a whole patience without any change convicts.
type vigil struct {
	patience time.Duration
	stall    time.Duration // without a change, while tokens wait

	was     outlook
	changed time.Time
}

// sees reports whether the application has dealt with all tokens.
func (v *vigil) sees(now time.Time, o outlook) (settled bool) {
	if o != v.was || v.changed.IsZero() {
		v.was, v.changed = o, now
	}
	return o.missing == 0 || o.waiting == 0 && now.Sub(v.changed) > v.patience
}

func (v *vigil) stalled(now time.Time) bool { return now.Sub(v.changed) > v.stall }

// settle waits until each token up to mark is out, or has been left behind for the whole patience.
// It returns those that are missing. It gives up when nothing has changed for too long.
func (r *trial) settle(mark int, committed bool) (missing []ledger.Token, settled bool, err error) {
	v, said := vigil{patience: r.patience(), stall: r.patience() + r.interval}, false
	if committed && r.c.Expect == history.AtMostOnce {
		v.patience = r.grace() // nobody is accused of these
	}
	began := time.Now()
	_, err = r.await(longest*r.patience()+r.interval, func() bool {
		missing = r.ledger.Missing(0, mark)
		o := outlook{missing: len(missing), boots: r.boots}
		if len(missing) > 0 {
			commits := r.polledCommits(r.watch.Facts().Groups)
			for _, t := range missing {
				if !r.passed(t, commits) && (committed || !t.Overtaken) {
					o.waiting++
				}
			}
		}
		now := time.Now()
		if o.missing < v.was.missing && v.was.waiting == 0 && now.Sub(v.changed) > r.grace() {
			r.late = true
		}
		if settled = v.sees(now, o); !settled && !said && o.waiting == 0 && now.Sub(v.changed) > r.grace()/2 {
			r.env.Say("records are missing (%d); waiting up to %s for late ones (--patience)", len(missing), round(v.patience))
			said = true
		}
		if r.surelyBroken() && o.waiting > 0 && now.Sub(began) > r.grace()+r.interval {
			return true
		}
		return settled || v.stalled(now) && now.Sub(r.ledger.CatchingUp()) > r.patience()
	})
	r.waited = v.patience
	return missing, settled, err
}

// conclude waits until the application has dealt with all tokens so far.
func (r *trial) conclude() error {
	mark := r.ledger.Last()
	r.status.begins("waiting for the last records")
	return r.orRestart("before its last records", time.Now(), func(time.Time) (bool, error) {
		_, settled, err := r.settle(mark, true)
		if settled {
			r.decided = mark
		}
		return settled, err
	})
}

// decide finds how far a stalled application has got. What waits behind that is not lost.
func (r *trial) decide() {
	commits := r.polledCommits(r.watch.Facts().Groups)
	r.decided, r.waited, r.stuck = r.ledger.Last(), r.patience(), true
	for _, t := range r.ledger.Missing(0, r.decided) {
		if !r.passed(t, commits) || time.Since(t.Began) < r.patience() {
			r.decided = t.Number - 1
			return
		}
	}
}

// leftBehind reports whether an owed token up to mark is missing, and a later one is out.
func (r *trial) leftBehind(mark int) bool {
	return r.counts == nil && r.c.Expect != history.AtMostOnce && slices.ContainsFunc(r.ledger.Missing(0, mark), func(t ledger.Token) bool { return t.Overtaken })
}

// broken judges only the tokens that conclude has waited for. The feeder has gone on meanwhile.
func (r *trial) broken() bool {
	if r.counts != nil {
		return r.hung || r.counts.wrong
	}
	return r.hung || r.c.Expect != history.AtMostOnce && r.ledger.Missing(0, r.decided) != nil || r.repeats()
}

// flowsBeyond is true once a token above mark has come out of every lane.
func (r *trial) flowsBeyond(mark int) func() bool {
	return func() bool {
		behind, _ := r.ledger.Behind(mark)
		return len(behind) == 0
	}
}
