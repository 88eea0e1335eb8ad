package scenario

import (
	"slices"
	"time"

	"soak/chaos"
)

// A mix restarts its nodes so often that no boot sees a resource leak twice. Leak rounds repeat a
// network fault without a restart, so that the checker resources can compare the times between.

// maxLeakRounds bounds Mix.LeakRounds. The checker needs three.
const maxLeakRounds = 100

// leakRest is the time without faults around each round. Connections are made again in the first
// second, and the nodes are measured in the others.
const leakRest = 4 * time.Second

// leakRounds is how many rounds a mix has in this scenario, and how long they take with their
// rests. A run has none if they would take more than a quarter of its load.
func (s *Scenario) leakRounds(m Mix) (int, time.Duration) {
	length := leakRest*3/2 + time.Duration(m.LeakRounds)*(s.longFault()+leakRest)
	if m.LeakRounds == 0 || !slices.Contains(m.Kinds, chaos.Partition) || length > s.load()/4 {
		return 0, 0
	}
	return m.LeakRounds, length
}

// drawnFor is how long a mix draws periods. A duration must hold the leak rounds too. Without one
// they come after the intervals, while the run makes up for those that faults kept from counting.
func (s *Scenario) drawnFor(m Mix) time.Duration {
	if _, length := s.leakRounds(m); s.Duration > 0 {
		return s.load() - length
	}
	return s.load()
}

// addLeakRounds puts the rounds after the drawn periods, and after the faults that begin in them.
// Each cuts the raft leader off from nodes and clients, and resets another node's connections.
func (s *Scenario) addLeakRounds(m Mix) {
	rounds, _ := s.leakRounds(m)
	at, long := s.drawnFor(m), s.longFault()
	for _, f := range s.Faults {
		if begin := f.At.In(s.ElectionInterval); s.Duration == 0 && begin <= s.load() {
			at = max(at, begin+f.For.In(s.ElectionInterval))
		}
	}
	at += leakRest / 2 // the last fault may have restarted nodes
	for range rounds {
		at += leakRest
		s.Faults = append(s.Faults, Fault{Kind: chaos.Partition, Target: TargetRaftLeader, Clients: true, At: Fixed(at), For: Fixed(long)})
		if slices.Contains(m.Kinds, chaos.Reset) {
			s.Faults = append(s.Faults, Fault{
				Kind: chaos.Reset, Target: TargetFollower, At: Fixed(at + long/8), For: Fixed(long / 2), Brief: true, Overlap: true,
				Parameters: chaos.Parameters{Every: long / 4},
			})
		}
		at += long
	}
}
