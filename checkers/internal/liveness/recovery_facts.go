package liveness

import (
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// lateAfter are the facts of a recovery from a fault that missed its bound. done is when it
// happened, 0 or less if never. No node is at fault: the history does not show who was slow.
func lateAfter(f *history.Fault, p judge.Partition, bound time.Duration, from, done int64) judge.Facts {
	facts := judge.About(p)
	facts.Cause = new(f.ID)
	if done-from <= int64(bound) {
		return facts.Overdue(bound, int64(bound))
	}
	return facts.Missed(bound, done-from)
}

// nextAck is the first acknowledgement in the judged partition from a time on, 0 if there is none.
func (c *recovery) nextAck(from int64) (at int64) {
	for _, w := range c.writes {
		if w.ok && w.complete >= from && (at == 0 || w.complete < at) {
			at = w.complete
		}
	}
	return at
}

func (c *recovery) ackedAt(at int64) bool { return c.nextAck(at) == at }
