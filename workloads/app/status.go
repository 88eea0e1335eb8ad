package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"soak/internal/concurrent"
)

// longestSilence leaves a busy machine some seconds until the 20 s that the manual promises.
const longestSilence = 15 * time.Second

// status knows what the test waits for. It is safe for concurrent use.
type status struct {
	mu    sync.Mutex
	said  time.Time // the last line
	doing string
	limit time.Time // of the present wait; zero: Soak's own request or command is under way
}

// noting returns a function that says a line, and notes when it has.
func (s *status) noting(say func(string, ...any)) func(string, ...any) {
	s.said = time.Now()
	return func(format string, args ...any) {
		s.mu.Lock()
		s.said = time.Now()
		s.mu.Unlock()
		say(format, args...)
	}
}

// begins names the step that the next waits belong to.
func (s *status) begins(doing string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.doing = doing
}

// waits notes a wait's limit until done is called. Waits may nest.
func (s *status) waits(limit time.Time) (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	outer := s.limit
	s.limit = limit
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.limit = outer
	}
}

// line is "" unless the test has been silent for too long.
func (s *status) line(now time.Time, out, written int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now.Sub(s.said) < longestSilence {
		return ""
	}
	text := fmt.Sprintf("still %s: %d of %d records have come out", s.doing, out, written)
	if s.limit.After(now) {
		text += "; this wait ends within " + round(s.limit.Sub(now).Round(time.Second))
	}
	return text
}

// breakSilences says a line of status whenever one is due, until stop is called.
func (r *trial) breakSilences() (stop func()) {
	ctx, cancel := context.WithCancel(r.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for concurrent.Sleep(ctx, time.Second) == nil {
			if line := r.status.line(time.Now(), r.ledger.Progress(), r.ledger.Last()); line != "" {
				r.env.Say("%s", line)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}
