package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
)

// A busy machine excuses only who lacked a processor. So the pressure of the machine must be high,
// and a node or Soak must have waited. All numbers are means, in percent of the time.
const (
	// On two cores a JVM that starts gets to this pressure for seconds, but not for a bound's length.
	starvedPressure = 80
	// A node that waits less had a processor for most of the time that was lost.
	starvedNode = 50
	// Soak's clients are busy at any time, and their longer pauses are recorded as stalls. So they
	// count only if a thread was always waiting.
	starvedRunner = 100
	// To serve nobody for a whole bound, a node must have had several threads waiting all the time.
	starvedToAStop = 200
)

// cpuSample is what one measurement says of processors.
type cpuSample struct {
	Window
	pressure int64    // on Soak's machine
	atNodes  int64    // the pressure where the nodes run
	waits    []*int64 // of Soak, and then of each node; nil: not measured
}

// notePressure keeps the sample. Reports of stalls do not replace it: a node that gets a tenth of a
// core is slow all the time, and never stands still.
func (s *Shared) notePressure(m *history.Metric) {
	var atNodes int64
	for _, n := range m.Nodes {
		atNodes = max(atNodes, int64(n.CPUPressure))
	}
	if m.CPUPressure == 0 && atNodes == 0 {
		return
	}
	waits := make([]*int64, 1+s.Run.Nodes)
	if m.Runner != nil {
		waits[0] = m.Runner.CPUWait
	}
	for _, n := range m.Nodes {
		if n.Node >= 1 && int(n.Node) < len(waits) {
			waits[n.Node] = n.CPUWait
		}
	}
	s.pressures = append(s.pressures, cpuSample{Window{From: m.Time - m.Interval, To: m.Time}, int64(m.CPUPressure), atNodes, waits})
}

// longestWait takes the machine's pressure for whoever was not measured: a node that starts, an
// attached cluster, or all in an older run.
func (x *cpuSample) longestWait(of []int32) (longest int64) {
	for _, id := range of {
		wait := max(x.pressure, x.atNodes)
		if id >= 0 && int(id) < len(x.waits) && x.waits[id] != nil {
			wait = *x.waits[id]
		}
		longest = max(longest, wait)
	}
	return longest
}

// mean leaves out the time before the run, of which nothing is known. Within the run, time without
// a measurement counts as idle.
func (s *Shared) mean(w Window, of func(*cpuSample) int64) int64 {
	if len(s.Run.Phases) > 0 && s.Run.Phases[0].Start < w.To {
		w.From = max(w.From, s.Run.Phases[0].Start)
	}
	first, _ := slices.BinarySearchFunc(s.pressures, w.From, func(x cpuSample, at int64) int { return cmp.Compare(x.To, at) })
	var sum int64
	for i := first; i < len(s.pressures) && s.pressures[i].From < w.To; i++ {
		x := &s.pressures[i]
		sum += of(x) * (min(x.To, w.To) - max(x.From, w.From))
	}
	return sum / max(1, w.To-w.From)
}

// CPUWait is how long the most hindered of some nodes waited for a processor during a time, in
// percent. Node 0 is Soak.
func (s *Shared) CPUWait(w Window, nodes ...int32) int64 {
	return s.mean(w, func(x *cpuSample) int64 { return x.longestWait(nodes) })
}

// Starvation finds that a node or Soak lacked a processor during a time. Any node counts, as each
// may wait for the others.
func (s *Shared) Starvation(w Window) (Grounds, bool) {
	return s.starvationOf(w, func() bool {
		if s.Run.Nodes == 0 || s.Traits().NodesUnseen { // they may be on this machine
			return true
		}
		return s.CPUWait(w, s.Run.NodeIDs()...) >= starvedNode || s.CPUWait(w, 0) >= starvedRunner
	})
}

func (s *Shared) starvationOf(w Window, waited func() bool) (Grounds, bool) {
	g := Grounds{Excuse: ExcuseStarvation, Place: "the machine", Window: w}
	if s.Run.Version == FirstOutside {
		g.Why = s.slowStart(w.From, w.To)
		return g, g.Why != ""
	}
	pressure := max(
		s.mean(w, func(x *cpuSample) int64 { return x.pressure }),
		s.mean(w, func(x *cpuSample) int64 { return x.atNodes }),
	)
	if pressure < starvedPressure || !waited() {
		return g, false
	}
	g.Why = fmt.Sprintf("the machine was starved meanwhile (CPU pressure %d %%): stop other work on it, or use more cores", pressure)
	return g, true
}

func (s *Shared) findStarvation(a *Anomaly) (Grounds, bool) {
	switch {
	case a.During == (Window{}):
		return Grounds{}, false
	case a.Kind == KindStopped:
		return s.starvationOf(a.During, func() bool { return s.CPUWait(a.During, s.Run.NodeIDs()...) >= starvedToAStop })
	case a.Kind == KindStopHung: // no client takes part in it
		return s.starvationOf(a.During, func() bool { return s.CPUWait(a.During, a.Nodes...) >= starvedNode })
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
