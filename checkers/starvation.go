package checkers

import (
	"time"

	"soak/chaos"
)

// slowStart is the start of a node that gets too little processor time. With a core of its own,
// Kafka takes 5 to 10 s.
const slowStart = 45 * time.Second

// starved is the length of such a start during a window, or at most that long before it; 0 if there
// was none. Other servers report no stalls, and can starve while the runner does not: all containers
// share one part of the processors.
func (s *shared) starved(from, to int64) time.Duration {
	if s.run.Server == nil {
		return 0
	}
	first := s.run.Phase("start")
	starts := []window{{first.Start, first.End}}
	for _, f := range s.faults {
		if chaos.Does(f.Kind, chaos.Ending) && f.HealAsked != 0 {
			starts = append(starts, window{f.HealAsked, f.Healed})
		}
	}
	for _, w := range starts {
		if took := w.to - w.from; took > int64(slowStart) && w.from <= to && from <= w.to+took {
			return time.Duration(took)
		}
	}
	return 0
}
