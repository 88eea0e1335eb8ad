package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"soak/internal/input/consent"
)

// stopWithin is what a signal leaves time for: the runner heals and collects within seven seconds of its context's end, then
// the run is judged.
const stopWithin = 8 * time.Second

// stopper turns signals into the end of a run. The first ends the context: faults are healed, what there is is
// collected and judged. The second ends the program at once; nodes end with it or are removed by the next start.
type stopper struct {
	ctx    context.Context // its cause is the signal, or an overloadError
	cancel context.CancelCauseFunc
	// lifetime outlasts ctx: it ends only with the command.
	lifetime    context.Context
	endLifetime context.CancelFunc
	sigs        chan os.Signal

	mu    sync.Mutex
	words string        // what the first signal is answered with
	wait  time.Duration // how long its work may go on; 0: as long as it takes
	left  string        // what is said when the program ends at once
	found func() int    // violations so far
	hurry func()        // what a second signal does, so that only the third ends the program at once; nil for nothing
}

// signalled is a signal as the reason for a context's end.
type signalled syscall.Signal

func (s signalled) Error() string { return unix.SignalName(syscall.Signal(s)) }

func newStopper(e *env) *stopper {
	s := &stopper{sigs: make(chan os.Signal, 2), words: "stopping: healing faults, then judging the run (a second signal stops at once)", wait: stopWithin,
		left: "stopped at once; soak clean removes what is left"}
	s.ctx, s.cancel = context.WithCancelCause(consent.WithAsker(context.Background(), e.mayStart))
	s.lifetime, s.endLifetime = context.WithCancel(context.Background())
	signal.Notify(s.sigs, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP) // a terminal that is closed sends SIGHUP

	signal.Ignore(syscall.SIGPIPE) // a reader that has gone must not end a run that has a cluster to take down
	go s.listen(e)
	return s
}

// stoppable has signals end the command's work from now on. words answer the first.
func (e *env) stoppable(words string) {
	if e.stop == nil {
		e.stop = newStopper(e)
	}
	if words != "" {
		e.stop.calm(words)
	}
}

func (s *stopper) listen(e *env) {
	over := time.AfterFunc(stopWithin, func() {
		fmt.Fprintln(e.stderr, "note: judging took too long; soak check latest judges the run, and soak clean removes what is left")
		os.Exit(s.code())
	})
	over.Stop() // until a signal comes
	defer over.Stop()
	for sig := range s.sigs {
		s.mu.Lock()
		words, wait, hurry, left, second := s.words, s.wait, s.hurry, s.left, s.asked()
		if second {
			s.hurry = nil
		}
		s.mu.Unlock()
		switch {
		case !second:
			fmt.Fprintln(e.stderr, words)
			if wait > 0 {
				over.Reset(wait)
			}
			s.ask(sig.(syscall.Signal))
		case hurry != nil:
			hurry()
		default:
			fmt.Fprintln(e.stderr, left)
			os.Exit(s.code())
		}
	}
}

// calm is for work that has nothing to heal: a signal is answered with these words, and what is under way may end.
func (s *stopper) calm(words string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.words, s.wait = words, 0
}

// leaving says what is left to whom when the program ends at once.
func (s *stopper) leaving(words string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.left = words
}

// hurrying says what a second signal does. The third then ends the program at once.
func (s *stopper) hurrying(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hurry = do
}

// counting says who counts the violations of the run that is under way.
func (s *stopper) counting(found func() int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.found = found
}

// ask takes the first signal.
func (s *stopper) ask(sig syscall.Signal) { s.cancel(signalled(sig)) }

// signal is the one that came, 0 if none did.
func (s *stopper) signal() syscall.Signal {
	var came signalled
	errors.As(context.Cause(s.ctx), &came)
	return syscall.Signal(came)
}

// overload is the error with which the machine has ended the work, if it has.
func (s *stopper) overload() (overloadError, bool) {
	return errors.AsType[overloadError](context.Cause(s.ctx))
}

// asked reports whether a signal or an overloaded machine has ended the work.
func (s *stopper) asked() bool { return s.reason() != "" }

// reason names what has ended the work, such as a signal; "" if nothing has.
func (s *stopper) reason() string {
	if _, is := s.overload(); is {
		return "an overloaded machine"
	}
	return unix.SignalName(s.signal())
}

// code is the exit code of a run that a signal ended: a violation that was found already comes first.
func (s *stopper) code() int {
	s.mu.Lock()
	found := s.found
	s.mu.Unlock()
	_, isOverloaded := s.overload()
	switch {
	case found != nil && found() > 0:
		return exitViolated
	case isOverloaded:
		return exitInconclusive
	case s.signal() == syscall.SIGINT:
		return exitInterrupt
	}
	return exitTerminate
}

// or is the exit code of work that has its own, unless a signal cut it short.
func (s *stopper) or(own int) int {
	if s.asked() && own != exitViolated {
		return s.code()
	}
	return own
}

func (s *stopper) close() {
	signal.Stop(s.sigs)
	close(s.sigs)
	s.cancel(nil)
	s.endLifetime()
}
