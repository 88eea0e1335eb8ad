package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// starvedPressure is the mean CPU pressure, in percent, from which a missed bound is put down to
// the machine. On two cores a JVM that starts gets there for seconds, but not for a bound's length.
const starvedPressure = 80

// pressure is the machine's CPU pressure in a time.
type pressure struct {
	window
	percent int64
}

// metric keeps the pressure. Reports of stalls do not replace it: a node that gets a tenth of a
// core is slow all the time, and never stands still.
func (s *shared) metric(m *history.Metric) {
	if m.CPUPressure > 0 {
		s.pressures = append(s.pressures, pressure{window{m.Time - m.Interval, m.Time}, int64(m.CPUPressure)})
	}
}

// meanPressure counts time without a measurement as idle.
func (s *shared) meanPressure(w window) int64 {
	first, _ := slices.BinarySearchFunc(s.pressures, w.from, func(p pressure, at int64) int { return cmp.Compare(p.to, at) })
	var sum int64
	for _, p := range s.pressures[first:] {
		if p.from >= w.to {
			break
		}
		sum += p.percent * (min(p.to, w.to) - max(p.from, w.from))
	}
	return sum / max(1, w.to-w.from)
}

// starvation finds that the machine lacked processors during a time.
func (s *shared) starvation(w window) (grounds, bool) {
	g := grounds{excuse: excuseStarvation, place: "the machine", window: w}
	if s.run.Version == firstOutside {
		g.why = s.slowStart(w.from, w.to)
	} else if mean := s.meanPressure(w); mean >= starvedPressure {
		g.why = fmt.Sprintf("the machine was starved meanwhile (CPU pressure %d %%): stop other work on it, or use more cores", mean)
	}
	return g, g.why != ""
}

func (s *shared) findStarvation(a *anomaly) (grounds, bool) {
	if a.during == (window{}) {
		return grounds{}, false
	}
	return s.starvation(a.during)
}

// starvedBefore is starvation for an operation, which also suffers from the backlog of the seconds
// before it. A short peak is no excuse then.
func (s *shared) starvedBefore(w window) (grounds, bool) {
	const backlog = 5 * nanosOfSecond
	if len(s.pressures) == 0 {
		return grounds{}, false
	}
	return s.starvation(window{w.from - backlog, w.to})
}

// slowStart stands in for the pressure in runs that were stored without it. It looks for a start of
// nodes that took very long, during a time or at most that long before it.
func (s *shared) slowStart(from, to int64) string {
	const slow = 45 * time.Second // with a core of its own, Kafka takes 5 to 10 s
	if !s.traits().startsTimed {
		return ""
	}
	first := s.run.Phase("start")
	starts := []window{{first.Start, first.End}}
	for _, f := range s.Faults() {
		if chaos.Does(f.Kind, chaos.Ending) && f.HealAsked != 0 {
			starts = append(starts, window{f.HealAsked, f.Healed})
		}
	}
	for _, w := range starts {
		if took := w.to - w.from; took > int64(slow) && w.from <= to && from <= w.to+took {
			return fmt.Sprintf("the machine may be too busy: nodes took %s to start", time.Duration(took).Round(time.Second))
		}
	}
	return ""
}
