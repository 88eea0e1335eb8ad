package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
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

// Starvation finds that a node or Soak lacked a processor during a time. Any node counts, as each
// may wait for the others. All checkers that judge a delay ask this.
func (s *Shared) Starvation(w Window) (Grounds, bool) {
	if s.Run.Version == FirstOutside {
		why := s.slowStart(w.From, w.To)
		return Grounds{Excuse: ExcuseStarvation, Place: "the machine", Window: w, Why: why}, why != ""
	}
	return starvationBy(s.cpuWaits(w), w)
}

// AppStarvation is Starvation for a user's application, whose own wait nobody measures.
func (s *Shared) AppStarvation(w Window) (Grounds, bool) {
	return starvationBy(history.UnmeasuredWaits(s.cpuWaits(w).Pressure), w)
}

func starvationBy(waits history.CPUWaits, w Window) (Grounds, bool) {
	g := Grounds{Excuse: ExcuseStarvation, Place: "the machine", Window: w}
	if !waits.IsStarved() {
		return g, false
	}
	g.Why = fmt.Sprintf("the machine was short of CPU meanwhile (CPU pressure %d %%): stop other work on it, or use more cores", waits.Pressure)
	return g, true
}

func (s *Shared) cpuWaits(w Window) history.CPUWaits {
	pressure := max(
		s.mean(w, func(x *cpuSample) int64 { return x.pressure }),
		s.mean(w, func(x *cpuSample) int64 { return x.atNodes }),
	)
	if s.Run.Nodes == 0 || s.Traits().NodesUnseen { // they may be on this machine
		return history.UnmeasuredWaits(pressure)
	}
	nodes, runner := s.Run.NodeIDs(), []int32{0}
	return history.CPUWaits{
		Pressure: pressure,
		Node:     s.mean(w, func(x *cpuSample) int64 { return x.longestWait(nodes) }),
		Runner:   s.mean(w, func(x *cpuSample) int64 { return x.longestWait(runner) }),
	}
}

// starvedTimes are the parts of a time whose own measurement shows starvation.
func (s *Shared) starvedTimes(w Window) (starved []Window) {
	for i := range s.pressures {
		part := s.pressures[i].Within(w)
		if part.Length() > 0 && s.cpuWaits(part).IsStarved() {
			starved = append(starved, part)
		}
	}
	return starved
}

// StarvedPercent is the share of the whole run in which the machine was starved.
func (s *Shared) StarvedPercent() int {
	whole := s.inRun(Window{})
	return int(100 * LengthOf(s.starvedTimes(whole)) / max(1, whole.Length()))
}

func (s *Shared) findStarvation(a *Anomaly) (Grounds, bool) {
	work := a.Pace
	if a.Kind == KindNoWrites || a.Kind == KindStandstill {
		work = &s.writePace
	}
	if a.During == (Window{}) || s.wasRefused(a.During, work) {
		return Grounds{}, false
	}
	if g, starved := s.Starvation(a.During); starved {
		return g, true
	}
	return s.starvedOverrun(a)
}

// starvedOverrun is for work that has ended late, after a time that was only starved in part. It
// finds that the work would have kept its bound without that part.
func (s *Shared) starvedOverrun(a *Anomaly) (Grounds, bool) {
	overrun := int64(a.Facts.Took - a.Facts.Bound)
	if a.Facts.Unfinished || a.Facts.Bound == 0 || overrun <= 0 {
		return Grounds{}, false
	}
	starved := s.starvedTimes(a.During)
	if LengthOf(starved) < overrun {
		return Grounds{}, false
	}
	g, _ := s.Starvation(starved[0])
	g.Window = starved[0].Span(starved[len(starved)-1])
	return g, true
}

// StarvedWork is Starvation for work whose pace is known.
func (s *Shared) StarvedWork(w Window, work *Pace) (Grounds, bool) {
	g, starved := s.Starvation(w)
	return g, starved && !s.wasRefused(w, work)
}

// wasRefused reports whether work stood still because of quick errors, and not because of a delay.
// Some of those may follow from another node that is slow, so the plain writes of the same time are
// the control.
func (s *Shared) wasRefused(w Window, work *Pace) bool {
	if work.RefusedOutright(w) {
		return true
	}
	return work.RefusedAtOnce(w) && s.writePace.mostly(w, s.writePace.succeeded)
}

func (s *Shared) noteWrite(op *history.Operation) {
	if op.Produce != nil && op.Produce.Acks != 0 && !op.Sticky() {
		s.writePace.Add(op)
	}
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
