package sim

import (
	"fmt"

	"soak/history"
	"soak/workloads/gen"
)

// crashClients kills clients: at once if they have anything open, otherwise a moment after their
// next operation begins.
func (s *sim) crashClients(f *fault) {
	f.crash = true
	s.crashes++
	s.strikeClients(f)
	if s.mix.Patient {
		s.strikeAgain(f)
	}
}

// strikeAgain is for consumers, whose operations nobody starts: see noteStart.
func (s *sim) strikeAgain(f *fault) {
	const every = int64(100_000_000)
	if f.crash {
		s.at(s.now+every, func() {
			s.strikeClients(f)
			s.strikeAgain(f)
		})
	}
}

func (s *sim) strikeClients(f *fault) {
	if !f.crash {
		return
	}
	cut := s.clients.Crash(s.now, f.spec.Client)
	s.pumpClients()
	if n := cut.Operations + cut.Conns; n > 0 {
		s.disarmCrash(f)
		s.prove(f, fmt.Sprintf("%s: crashed; %d operations cut off, %d connections closed", f.spec.Client, cut.Operations, cut.Conns), int64(n))
	}
}

// crashIdleClients ends a crash's wait for an operation. A client may get none for long, as the
// load goes to whichever is free, and it can be killed all the same.
func (s *sim) crashIdleClients(f *fault) {
	s.strikeClients(f)
	if !f.crash {
		return
	}
	s.disarmCrash(f)
	s.clients.CrashIdle(f.spec.Client)
	s.prove(f, f.spec.Client+": crashed while it had nothing open", 1)
}

func (s *sim) disarmCrash(f *fault) {
	if f.crash {
		f.crash = false
		s.crashes--
	}
}

// noteStart is called for each operation that clients begin while a crash waits for one: it comes at an instant of the operation.
func (s *sim) noteStart(op *history.Operation) {
	for _, f := range s.active {
		if f.crash && gen.Meant(f.spec.Client, op.Client) {
			within := 2 * (s.mix.LatencyMax + s.mix.TurnMax + s.mix.SyncMax)
			s.at(s.now+spread(mix(s.seed, saltClient, uint64(f.spec.ID), uint64(s.now)), 0, within), func() { s.strikeClients(f) })
		}
	}
}

// restartClients brings crashed clients back.
func (s *sim) restartClients(f *fault) {
	s.disarmCrash(f)
	if f.proven {
		s.clients.Restart(s.now, f.spec.Client)
		s.pumpClients()
		f.see("after", f.spec.Client+": runs again, and remembers nothing", 1, s.now)
	}
	s.over(f)
}
