package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"soak/chaos/requests"
	"soak/chaos/runloop"
	"soak/history"
	"soak/internal/kafka/tap"
)

// This file has a session's faults of requests, which wait for the user's clients.

// waiting returns such a fault, nil if the id is of none.
func (t tapped) waiting(id int) *requests.Waiting {
	if t.faults == nil {
		return nil
	}
	return t.faults.Waiting(id)
}

// withHits adds to an active fault what it has hit. The loop learns that only at its end.
func (s *Session) withHits(f history.Fault) history.Fault {
	if w := s.r.tap.waiting(f.ID); w != nil {
		if hits := w.Evidence(); len(hits) > 0 {
			f.Effective, f.Evidence = hits[0].Time, slices.Concat(f.Evidence, hits)
		}
	}
	return f
}

// healWhenSpent ends a fault that has hit as many requests as it was to.
func (s *Session) healWhenSpent(id int, w *requests.Waiting) {
	select {
	case <-w.Spent():
		s.tell(runloop.Mend{ID: id})
	case <-w.Ended():
	case <-s.done:
	}
}

// Hits is how many requests or answers a fault of requests has hit so far.
func (s *Session) Hits(id int) int {
	if w := s.r.tap.waiting(id); w != nil {
		return int(w.Hits())
	}
	return 0
}

// AwaitHit returns at once when a fault of requests has hit its first request or answer. It fails
// if the fault or ctx ends before that.
func (s *Session) AwaitHit(ctx context.Context, id int) (history.Fault, error) {
	w := s.r.tap.waiting(id)
	if w == nil {
		return s.Fault(id), fmt.Errorf("fault %d is no fault of requests", id)
	}
	var err error
	select {
	case <-w.FirstHit():
	case <-w.Ended():
		err = errors.New("it has ended, and no such request came")
	case <-s.done:
		err = errors.New("the run has ended: " + s.Why())
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	hit := w.Hits() > 0
	f := s.Fault(id)
	if !hit {
		return f, fmt.Errorf("fault %d, %s, was not confirmed: %w", id, f.Words(), err)
	}
	return f, nil
}

// Ended lists the faults that have ended, in the order in which they were asked for.
func (s *Session) Ended() []history.Fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.SortedFunc(maps.Values(s.over), func(a, b history.Fault) int { return a.ID - b.ID })
}

// Clients lists the ids of the user's clients that have connected.
func (s *Session) Clients() []tap.Client {
	if s.r.tap.faults == nil {
		return nil
	}
	return s.r.tap.faults.Clients()
}
