package cli

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"soak/campaign/child"
	"soak/history"
	"soak/internal/node/machine"
	"soak/internal/text/exitcode"
)

// overloadError ends a command on a machine that other programs leave no room on.
type overloadError struct{ slowdown machine.Slowdown }

func (e overloadError) Error() string {
	return fmt.Sprintf("other programs make all work take %.0f times as long, and a healthy cluster would miss its timeouts", e.slowdown)
}

// withHint gives the error its exit code, and says what to do.
func (e overloadError) withHint() error {
	return exitcode.Wrap(exitInconclusive, "this machine is too busy for a verdict", e, "stop other work on it, or use a machine with more cores")
}

// bearOverloadEnv is the variable with which a user, who overloads the machine on purpose, keeps
// Soak from giving up and from repeating a run. The checkers still accuse no starved server.
const bearOverloadEnv = "SOAK_BEAR_OVERLOAD"

// watchMachine is for commands that start real nodes. From now on, their waits grow with the time
// that other programs take away. It waits while the machine is overloaded. If that lasts, now or
// later, the command ends as after a signal, but with exit code 3. Call it after stoppable.
//
// A child run only extends its waits: the command that has started it decides for all its runs.
func (e *env) watchMachine() error {
	if e.isWatchingMachine {
		return nil
	}
	e.isWatchingMachine = true
	if e.getenv(child.Env) != "" || e.getenv(bearOverloadEnv) != "" {
		machine.Watch(e.stop.lifetime, func(machine.Contention) {})
		return nil
	}
	hasRoom := make(chan struct{})
	reportRoom := sync.OnceFunc(func() { close(hasRoom) })
	first := machine.Watch(e.stop.lifetime, func(now machine.Contention) {
		if now.IsHopeless {
			e.stop.cancel(overloadError{now.Slowdown})
		}
		if !now.Slowdown.IsOverloaded() {
			reportRoom()
		}
	})
	if !first.Slowdown.IsOverloaded() {
		if first.Slowdown.IsBusy() {
			e.say("this machine is busy: work takes %.1f times as long, so Soak waits longer, and runs one cluster at a time", first.Slowdown)
		}
		return nil
	}
	e.say("this machine is overloaded: work takes %.0f times as long. Soak waits up to %s for that to pass", first.Slowdown, machine.HopelessAfter)
	select {
	case <-hasRoom:
		return nil
	case <-e.stop.ctx.Done():
	}
	if overload, is := e.stop.overload(); is {
		return overload.withHint()
	}
	return context.Canceled
}

// repeatIfSpoilt makes a run a second time, with the same seed, if only the machine has kept the
// first from a verdict. do gets the notes for its run. A gate, a hunt or a campaign decides for its
// own runs.
func (t *task) repeatIfSpoilt(do func(notes []string) (outcome, error)) (outcome, error) {
	first, err := do(nil)
	if err != nil || first.spoiltRun == "" {
		return first, err
	}
	t.isRepeat = true
	defer func() { t.isRepeat = false }()
	return do([]string{"this is the repeat of " + first.spoiltRun + ", which a busy machine has left without a verdict"})
}

// mayRepeat reports whether the run that has just ended may get a repeat.
func (t *task) mayRepeat() bool {
	isSingleRun := t.getenv(child.Env) == "" && t.flags.Round == 0
	mayGetRoom := t.isWatchingMachine && t.getenv(bearOverloadEnv) == ""
	return isSingleRun && mayGetRoom && !t.isRepeat && !t.stop.asked()
}

// overload is the error with which the machine has ended the command, if it has.
func (e *env) overload() (overloadError, bool) {
	if e.stop == nil {
		return overloadError{}, false
	}
	return e.stop.overload()
}

// hasOpenGap reports whether the scenario itself has a gap that the user has not accepted. Its
// repeat could not hold on any machine.
func (t *task) hasOpenGap() bool {
	return slices.ContainsFunc(t.plan.LeftOut.Gaps, func(gap history.Gap) bool {
		return t.flags.known.AcceptGap(gap.Name, t.flags.Scenario, t.flags.began) == ""
	})
}
