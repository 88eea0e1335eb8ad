package app

import (
	"cmp"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// restart is a moment at which the application began to read a partition anew.
type restart struct {
	resumed *event
	// ended is the end of a process that came before. It is nil in a mere rebalance.
	ended *event
	// overlaps is set if the last owner was frozen. Then its end comes after.
	overlaps  bool
	from      int64
	committed int64 // -1: nothing
}

// at is a moment within the fault that brought it about.
func (r *restart) at() int64 {
	if r.ended == nil || r.overlaps {
		return r.resumed.Invoke
	}
	return r.ended.Invoke
}

func isEnd(e *event) bool {
	return e.Change == history.AppKilled || e.Change == history.AppTerminated || e.Change == history.AppExited
}

// firstEvent finds one between two times; nil if there is none.
func (s *story) firstEvent(from, to int64, is func(*event) bool) *event {
	i, _ := slices.BinarySearchFunc(s.events, from, func(e *event, at int64) int { return cmp.Compare(e.Invoke, at) })
	for _, e := range s.events[i:] {
		if e.Invoke > to {
			break
		}
		if is(e) {
			return e
		}
	}
	return nil
}

// restarts lists those that came after a token was written, in order.
func (s *story) restarts(t *token) (all []restart) {
	var last *event // at which the partition was resumed
	for _, e := range s.events {
		from, has := offsetOf(t, e.Offsets)
		if e.Change != history.AppResumed || !has {
			continue
		}
		if last != nil && e.Invoke > t.in.Invoke {
			all = append(all, s.restartAt(t, last, e, from))
		}
		last = e
	}
	return all
}

func (s *story) restartAt(t *token, last, e *event, from int64) restart {
	r := restart{resumed: e, from: from, committed: -1, ended: s.firstEvent(last.Invoke, e.Invoke, isEnd)}
	frozen := s.firstEvent(last.Invoke, e.Invoke, func(e *event) bool { return e.Change == history.AppFrozen })
	if r.ended == nil && (frozen != nil || s.app.Instances <= 1 && last.Boot != e.Boot) {
		r.ended, r.overlaps = s.firstEvent(e.Invoke, judge.Never, isEnd), true
	}
	// An application that sends no OffsetFetch has only the offsets that Soak saw at its start.
	if offset, has := offsetOf(t, e.Committed); has {
		r.committed = offset
	} else if started := s.boot(e.Boot).started; started != nil && r.ended != nil {
		if offset, has := offsetOf(t, started.Offsets); has {
			r.committed = offset
		}
	}
	return r
}

// skippedHalf returns the token as it is in that input of a join which the application resumed
// beyond first. Any other token stays as it is.
func (s *story) skippedHalf(t *token) *token {
	skipped, when := t, s.skippedAt(t)
	for _, at := range t.halves {
		half := *t
		if half.At = at; s.skippedAt(&half) < when {
			skipped, when = &half, s.skippedAt(&half)
		}
	}
	return skipped
}

// skippedAt is the end of the boot after which the application resumed beyond a token.
func (s *story) skippedAt(t *token) int64 {
	if len(t.halves) == 0 {
		return judge.Never
	}
	for _, r := range s.restarts(t) {
		if r.ended != nil && r.from > t.At.Offset {
			return r.ended.Invoke
		}
	}
	return judge.Never
}
