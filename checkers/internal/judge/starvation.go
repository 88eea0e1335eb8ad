package judge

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
	Window
	percent int64
}

// metric keeps the pressure. Reports of stalls do not replace it: a node that gets a tenth of a
// core is slow all the time, and never stands still.
func (s *Shared) notePressure(m *history.Metric) {
	if m.CPUPressure > 0 {
		s.pressures = append(s.pressures, pressure{Window{From: m.Time - m.Interval, To: m.Time}, int64(m.CPUPressure)})
	}
}

// meanPressure leaves out the time before the run, of which nothing is known. Within the run, time
// without a measurement counts as idle.
func (s *Shared) meanPressure(w Window) int64 {
	if len(s.Run.Phases) > 0 && s.Run.Phases[0].Start < w.To {
		w.From = max(w.From, s.Run.Phases[0].Start)
	}
	first, _ := slices.BinarySearchFunc(s.pressures, w.From, func(p pressure, at int64) int { return cmp.Compare(p.To, at) })
	var sum int64
	for _, p := range s.pressures[first:] {
		if p.From >= w.To {
			break
		}
		sum += p.percent * (min(p.To, w.To) - max(p.From, w.From))
	}
	return sum / max(1, w.To-w.From)
}

// Starvation finds that the machine lacked processors during a time.
func (s *Shared) Starvation(w Window) (Grounds, bool) {
	g := Grounds{Excuse: ExcuseStarvation, Place: "the machine", Window: w}
	if s.Run.Version == FirstOutside {
		g.Why = s.slowStart(w.From, w.To)
	} else if mean := s.meanPressure(w); mean >= starvedPressure {
		g.Why = fmt.Sprintf("the machine was starved meanwhile (CPU pressure %d %%): stop other work on it, or use more cores", mean)
	}
	return g, g.Why != ""
}

func (s *Shared) findStarvation(a *Anomaly) (Grounds, bool) {
	if a.During == (Window{}) {
		return Grounds{}, false
	}
	return s.Starvation(a.During)
}

// StarvedBefore is starvation for an operation, which also suffers from the backlog of the seconds
// before it. A short peak is no excuse then.
func (s *Shared) StarvedBefore(w Window) (Grounds, bool) {
	const backlog = 5 * NanosOfSecond
	if len(s.pressures) == 0 {
		return Grounds{}, false
	}
	return s.Starvation(Window{From: w.From - backlog, To: w.To})
}

// slowStart stands in for the pressure in runs that were stored without it. It looks for a start of
// nodes that took very long, during a time or at most that long before it.
func (s *Shared) slowStart(from, to int64) string {
	const slow = 45 * time.Second // with a core of its own, Kafka takes 5 to 10 s
	if !s.Traits().startsTimed {
		return ""
	}
	first := s.Run.Phase("start")
	starts := []Window{{From: first.Start, To: first.End}}
	for _, f := range s.Faults() {
		if chaos.Does(f.Kind, chaos.Ending) && f.HealAsked != 0 {
			starts = append(starts, Window{From: f.HealAsked, To: f.Healed})
		}
	}
	for _, w := range starts {
		if took := w.To - w.From; took > int64(slow) && w.From <= to && from <= w.To+took {
			return fmt.Sprintf("the machine may be too busy: nodes took %s to start", time.Duration(took).Round(time.Second))
		}
	}
	return ""
}

// FirstOutside is the first version of Soak that judged other servers.
const FirstOutside = "0.2.0"
