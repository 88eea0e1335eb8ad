package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"soak/chaos/runloop"
)

// overrun is how much longer than its context a cluster's method may take before it is left to itself.
const overrun = time.Second

// startGrace lets a cancelled start return first. One that began after the cluster was closed could
// leave something behind.
const startGrace = 250 * time.Millisecond

// finish leaves nothing behind: it heals everything, closes the cluster and the clients, and records what still comes in meanwhile.
// The healing comes first whatever happened; a driver is told to heal even what was never injected, which does nothing.
func (s *shell) finish(interrupted bool) {
	healBudget, closeBudget := healAllBudget, closeBudget
	if interrupted {
		healBudget = interruptedHeal
		closeBudget = interruptedTotal - interruptedLoop - interruptedHeal
	}
	blame := s.restarts.blame(s.o.Loop.Phases(), interrupted)
	s.o.Run.Stopped = s.stopped()
	awaitsActors := s.o.Run.Stopped == nil || s.o.Run.Stopped.Resumed != 0
	// A small test does not wait for its actors to tidy nodes that are about to be removed.
	awaitsActors = awaitsActors && (s.o.Run.TimeLimit == 0 || s.o.Run.Attached != nil)
	cleansUp := (!interrupted && awaitsActors) || s.o.Run.Attached != nil
	done := make(chan []error, 1)
	go func() {
		var errs []error
		waitFor(&s.starting, startGrace)
		if err := s.healAll(healBudget, blame); err != nil && !s.mayLeaveUnhealed(err, interrupted) {
			errs = append(errs, fmt.Errorf("healing all faults at the end: %w", err))
		}
		began, closeBudget := time.Now(), closeBudget
		if interrupted { // JVMs and their thousands of files may need the time that the others have left
			closeBudget = max(closeBudget, interruptedClosed-began.Sub(s.interrupted))
		}
		// Actors need the cluster to clean up in it. When time is short, removing it comes first.
		if cleansUp {
			waitFor(&s.actors.open, closeBudget/4)
		}
		if err := bounded(closeBudget-time.Since(began), s.cluster.Close); err != nil {
			errs = append(errs, fmt.Errorf("closing the cluster: %w", err))
		}
		done <- errs
	}()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		// The operations' context has ended, so they come back at once.
		s.pool.wait(closeBudget)
		if awaitsActors { // else they would try to clean up in nodes that are gone
			s.actors.open.Wait()
		}
		if s.clients != nil {
			s.clients.Close()
		}
	}()

	clusterGone, clientsGone := false, false
	patience := time.NewTimer(healBudget + closeBudget + 2*overrun + startGrace)
	defer patience.Stop()
	for waiting := true; waiting && !(clusterGone && clientsGone); {
		select {
		case <-s.in.ready:
		case errs := <-done:
			clusterGone = true
			s.errs = append(s.errs, errs...)
		case <-closed:
			clientsGone = true
			closed = nil
		case <-patience.C:
			waiting = false
			s.errs = append(s.errs, fmt.Errorf("closing the clients: not done after %v", healBudget+closeBudget))
		}
		s.takeRest()
	}
	s.takeRest()
	s.diskHangs()
	s.recordUnfinished()
	s.metric()
	s.settle()
	s.o.Run.Phases = s.o.Loop.Phases()
	s.o.Run.RecordTopics = s.o.Loop.Topics()
	if why := s.o.Loop.Problem(); why != "" {
		s.note("%s", why)
	}
	s.o.Run.Notes = append(s.o.Run.Notes, s.o.Loop.Notes()...)
	s.o.Run.Interrupted = s.o.Loop.Status().CutShort
	if s.actors.isOutOfTime.Load() && s.o.Run.Interrupted == "" {
		s.o.Run.Interrupted = runloop.TimeLimitWords + ", in the workloads' final reads"
	}
	s.tellStatus()
	s.flush()
}

// mayLeaveUnhealed reports whether healing has only lacked the time that an interrupt leaves, on
// nodes that are removed next anyway. A JVM needs longer than that to stop or to start.
func (s *shell) mayLeaveUnhealed(err error, interrupted bool) bool {
	isLate := errors.Is(err, errNoAnswer) || errors.Is(err, context.DeadlineExceeded)
	return isLate && interrupted && s.o.Run.Attached == nil
}

// recordUnfinished writes the line of each fault that a loop which was given up has not recorded.
func (s *shell) recordUnfinished() {
	for _, f := range s.o.Loop.Status().Active {
		if s.faults.byID[f.ID] == nil {
			continue
		}
		if f.Error != "" {
			f.Error += "; "
		}
		f.Error += "the run ended first: healed with everything at its end"
		s.recordFault(f)
	}
}

// takeRest records what came in after the loop's end. Clients of a start that came too late are closed with the rest.
func (s *shell) takeRest() {
	s.finished = true
	for _, x := range s.in.takeAll() {
		if late, ok := x.(started); ok {
			if late.clients != nil {
				go late.clients.Close()
			}
			continue
		}
		s.take(x)
	}
}

var errNoAnswer = errors.New("no answer")

// bounded calls fn with a context of that length, and leaves it to itself when it does not heed that.
func bounded(d time.Duration, fn func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- fn(ctx) }()
	guard := time.NewTimer(d + overrun)
	defer guard.Stop()
	select {
	case err := <-done:
		return err
	case <-guard.C:
		return fmt.Errorf("%w after %v", errNoAnswer, (d + overrun).Round(time.Millisecond))
	}
}
