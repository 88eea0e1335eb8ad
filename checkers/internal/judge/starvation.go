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
	// Nodes wait more than before if their wait has grown by a quarter, or by this much. One more
	// busy thread adds that on a starved machine.
	furtherWait = 40
)

const (
	// goodStretch is how long writes must have been quick to show what wait the nodes can bear.
	goodStretch = 5 * NanosOfSecond
	// longStall is too long for the aftermath of a peak of load, such as an election.
	longStall = 40 * NanosOfSecond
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

// measuredWait is 0 for whoever was not measured. The pressure cannot stand in here, as it is 100 %
// however much the load grows.
func (x *cpuSample) measuredWait(id int32) int64 {
	if int(id) >= len(x.waits) || x.waits[id] == nil {
		return 0
	}
	return *x.waits[id]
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
	g.Why = fmt.Sprintf("the machine was short of CPU meanwhile (CPU pressure %d %%): stop other work on it, or use more cores", pressure)
	return g, true
}

func (s *Shared) findStarvation(a *Anomaly) (Grounds, bool) {
	switch {
	case a.During == (Window{}):
		return Grounds{}, false
	case a.Kind == KindStopped:
		g, starved := s.starvationOf(a.During, func() bool { return s.CPUWait(a.During, s.Run.NodeIDs()...) >= starvedToAStop })
		return g, starved && s.slowedDown(a.During, a.Pace)
	case a.Kind == KindTxnOverdue, a.Kind == KindReaderStuck:
		return s.StarvedWork(a.During, a.Pace)
	case (a.Kind == KindNoWrites || a.Kind == KindStandstill) && s.writePace.keptGetting(a.During, isFinal):
		return Grounds{}, false
	case a.Kind == KindStopHung: // no client takes part in it
		return s.starvationOf(a.During, func() bool { return s.CPUWait(a.During, a.Nodes...) >= starvedNode })
	}
	return s.Starvation(a.During)
}

// StarvedWork is Starvation for everyday work that stood still. It explains only what is slow, and
// slower than before. A start, a recovery or a compaction needs far more processor time than the
// work before it, so those have only Starvation.
func (s *Shared) StarvedWork(w Window, work *Pace) (Grounds, bool) {
	g, starved := s.Starvation(w)
	return g, starved && s.slowedDown(w, work)
}

// slowedDown reports whether a lack of processors can be why some work stood still. A quick refusal
// may follow from another node that is slow, so the plain writes of the same time are the control.
func (s *Shared) slowedDown(w Window, work *Pace) bool {
	writesWereQuick := s.writePace.mostly(w, s.writePace.succeeded)
	switch {
	case work.RefusedOutright(w), work.HasConstantError(w), writesWereQuick && work.RefusedAtOnce(w):
		return false
	case writesWereQuick, w.Length() >= longStall:
		return s.waitedMore(w)
	}
	return true
}

func (s *Shared) noteWrite(op *history.Operation) {
	if op.Produce != nil && op.Produce.Acks != 0 && !op.Sticky() {
		s.writePace.Add(op)
	}
}

// waitedMore reports whether a node or Soak waited more for a processor than when writes were last
// quick. It is true if that is unknown.
func (s *Shared) waitedMore(w Window) bool {
	good := s.writePace.quickIn(Window{To: w.From}, s.writePace.succeeded)
	good = slices.DeleteFunc(good, func(x Window) bool { return x.Length() < goodStretch })
	if len(good) == 0 || s.Run.Nodes == 0 || s.Traits().NodesUnseen {
		return true
	}
	before := good[len(good)-1]
	before.From = max(before.From, before.To-longStall)
	return slices.ContainsFunc(append([]int32{0}, s.Run.NodeIDs()...), func(id int32) bool {
		usual := s.mean(before, func(x *cpuSample) int64 { return x.measuredWait(id) })
		return s.CPUWait(w, id) > max(starvedNode-1, usual+min(usual/4, furtherWait))
	})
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
