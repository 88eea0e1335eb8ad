package sim

import (
	"soak/chaos"
	"soak/chaos/scenario"
)

// expose tells the witness of a fault that may cost its nodes records.
func (s *sim) expose(f *fault) {
	erases := f.spec.Kind == chaos.DiskLoss
	if erases || chaos.KindOf(f.spec.Kind).LosesUnsynced && s.o.Scenario.Flush == scenario.FlushNone {
		for _, n := range s.targets(f) {
			n.witness.Exposed(f.spec.Kind, erases)
		}
	}
}

// exposeAgain is for a node that starts during faults: they may cost it records once more.
func (s *sim) exposeAgain() {
	for _, f := range s.active {
		if !f.healed && f.spec.Kind == chaos.SyncError {
			s.expose(f)
		}
	}
}
