package soaktest

import (
	"errors"
	"sync"
	"testing"
)

// A simulation replaces crypto/rand.Reader for the whole process, so nothing may run beside it.
// It locks this, and real clusters share it.
var turn sync.RWMutex

// takeTurn refuses a run that would overlap with a simulation. Release may be called again.
func takeTurn(t testing.TB, simulated bool) (release func(), err error) {
	take, give := turn.TryRLock, turn.RUnlock
	if simulated {
		if !serial(t) {
			return nil, errors.New("a simulation needs the process to itself: take t.Parallel out of this test")
		}
		take, give = turn.TryLock, turn.Unlock
	}
	if !take() {
		return nil, errors.New("a simulation needs the process to itself: end the other cluster first")
	}
	return sync.OnceFunc(give), nil
}

// serial reports whether no parallel test runs beside t. Package testing tells only by a panic of
// Setenv.
func serial(t testing.TB) (is bool) {
	defer func() { is = recover() == nil }()
	t.Setenv("SOAKTEST_SIMULATING", "1")
	return true
}
