package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"soak/campaign/internal/swarm"
	"soak/internal/input/runspec"
	"soak/results/words"
)

// A refusal may last, as when the server has no transactions, or pass, as when somebody rebuilds
// it. The hunt cannot tell which. So it tries again ever more seldom, and counts its idle time.

const (
	// firstRetry is the pause after a part's first refusal. Each further one is four times as long.
	firstRetry = time.Minute
	// longestWait bounds how long a hunt in which no part can run waits for the next try.
	longestWait = 5 * time.Minute
)

// checkUnchanged returns an error if a run would not test the server that the hunt began with.
func (s *Server) checkUnchanged(ctx context.Context) error {
	if runspec.WasReplaced() {
		return errors.New("the program soak was replaced during the hunt")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	setup, err := s.request.Load(swarm.Probe)
	if err != nil {
		return err
	}
	if err := setup.Place(ctx); err != nil {
		return err
	}
	digests, err := setup.Digests(ctx)
	if err == nil && digests != s.digests {
		return errors.New("the server, its profile or its settings were changed during the hunt")
	}
	return err
}

// postpone gives a refused task's turn back to its part, and says when that may try again.
func (p *Plan) postpone(t *Task) {
	const mostGrowth = 4
	today := &p.part(t.Part).today
	today.begun -= btoi(t.isTurn())
	today.hadQuick = today.hadQuick && !t.Quick
	today.retryAt = p.now().Add(firstRetry << (2 * min(today.refusals-1, mostGrowth)))
}

// isResting reports whether a part may begin no run now.
func (p *Plan) isResting(part *progress) bool {
	isRetryDue := !part.today.retryAt.IsZero() && !p.now().Before(part.today.retryAt)
	return part.today.rests != "" && !isRetryDue
}

// awaitRetry waits until a refused part may try again. It reports false if that is not worth it.
func (p *Plan) awaitRetry() bool {
	var first *progress
	for _, part := range p.parts {
		if part.today.retryAt.After(p.now()) && (first == nil || part.today.retryAt.Before(first.today.retryAt)) {
			first = part
		}
	}
	if first == nil || p.sleep == nil {
		return false
	}
	wait := first.today.retryAt.Sub(p.now())
	if wait > longestWait || p.timeLeft()-wait < p.idleAllowed() {
		return false
	}
	p.whyWaited = p.whyIdle()
	p.waited += wait
	p.sleep(wait)
	return !p.stopped()
}

// idleAllowed is how much of its time a hunt may leave unused, and still hold.
func (p *Plan) idleAllowed() time.Duration { return max(p.Time/10, time.Minute) }

// whyIdle asks the search, as that fills whatever time the other parts leave.
func (p *Plan) whyIdle() string { return cmp.Or(p.part(searchPart).today.rests, p.whyWaited) }

// idleWords say why a hunt that ends now has not used its time; "" if it has.
func (p *Plan) idleWords() string {
	idle := p.waited + p.timeLeft()
	if idle <= p.idleAllowed() || p.whyIdle() == "" {
		return ""
	}
	used, planned := words.Duration(p.Time-idle), words.Duration(p.Time)
	return fmt.Sprintf("the hunt tested for only %s of %s, as even the search %s", used, planned, p.whyIdle())
}
