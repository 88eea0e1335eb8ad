package checkers

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

// window is a period of time, in Unix ns.
type window struct{ from, to int64 }

// quietTime is the time under load without faults. It leaves out the time after each fault
// (`after`, in ns), and the liveness phase.
func quietTime(run *history.Run, faults []*history.Fault, loadEnd, after int64) []window {
	return undisturbed(run, faultTimes(faults), loadEnd, after)
}

// faultTimes are the periods of faults. One that has not ended has no end.
func faultTimes(faults []*history.Fault) []window {
	var out []window
	for _, f := range faults {
		if f.Asked != 0 {
			out = append(out, window{f.Asked, f.Healed})
		}
	}
	return out
}

// undisturbed is the time under load without these disturbances, and without the time after each
// (`after`, in ns). It leaves out the liveness phase as well.
func undisturbed(run *history.Run, busy []window, loadEnd, after int64) []window {
	whole := window{run.Phase("steady").Start, loadEnd}
	if whole.from == 0 {
		return nil
	}
	if p := run.Phase("liveness"); p.Name != "" {
		busy = append(busy, window{p.Start, p.End})
	}
	slices.SortFunc(busy, func(a, b window) int { return cmp.Compare(a.from, b.from) })
	var out []window
	from := whole.from
	for _, b := range busy {
		if b.from > from {
			out = append(out, window{from, min(b.from, whole.to)})
		}
		from = max(from, cmp.Or(b.to, whole.to)+after)
	}
	if from < whole.to {
		out = append(out, window{from, whole.to})
	}
	return out
}

// covered reports whether one of the windows has an instant in it. It drops those that ended before
// it: the caller asks in the order of time.
func covered(windows *[]window, at int64) bool {
	for len(*windows) > 0 && (*windows)[0].to < at {
		*windows = (*windows)[1:]
	}
	return len(*windows) > 0 && (*windows)[0].from <= at
}

func (s *shared) isrBound() time.Duration { return s.traits().bounds.fullISR }

// loadEnd is when the load stopped. From then on, nodes need not recover any more.
func (s *shared) loadEnd() int64 {
	isCut := slices.ContainsFunc(s.notes.Truncated, func(f string) bool { return strings.HasPrefix(f, history.EventsFile) })
	if isCut || s.historyCut() {
		return min(s.LastEvent(), s.LastAnswer()) - int64(cutMargin)
	}
	return cmp.Or(s.run.Phase("drain").Start, s.LastEvent())
}

// stalled finds a stall in a window that no fault explains. A node that a fault paused does not
// count. The runner's own stalls have the number 0, as some brokers of others do.
func (s *shared) stalled(from, to int64) *history.Event {
	for _, e := range s.Stalls() {
		begin := e.Time - e.Body.(*history.Stall).Nanos
		if e.Time < from || begin > to {
			continue
		}
		ours := slices.ContainsFunc(s.clusterFaults(), func(f *history.Fault) bool {
			return e.Node != 0 && slices.Contains(f.Nodes, e.Node) && f.Asked <= e.Time && (f.Healed == 0 || begin <= f.Healed)
		})
		if !ours {
			return e
		}
	}
	return nil
}

// mayTrustClocks reports whether times of different nodes can be compared: no fault changed their
// clocks.
func (s *shared) mayTrustClocks() bool { return trustedClocks(s.Faults()) }

// quiet is the time under load without faults. It leaves out the time after each fault until the
// ISRs must be full, and the liveness phase. A noisy machine is never quiet.
func (s *shared) quiet() []window { return s.quietFor(history.Requests()...) }

// quietFor is the quiet time of a client that sends only these requests.
func (s *shared) quietFor(requests ...history.Request) []window {
	if len(s.run.Noise) > 0 {
		return nil
	}
	return undisturbed(s.run, append(faultTimes(s.hindering(requests...)), s.shrunk()...), s.loadEnd(), int64(s.traits().bounds.quiet))
}

// shrunk are the times in which a foreign cluster lacked a replica in an ISR. How long it takes to be
// itself again is its own affair, which recovery judges.
func (s *shared) shrunk() (out []window) {
	if !s.traits().metadataLog {
		return nil
	}
	for _, states := range s.states() {
		for i, at := range states {
			if at.full() {
				continue
			}
			w := window{from: at.time}
			if i+1 < len(states) {
				w.to = states[i+1].time
			}
			out = append(out, w)
		}
	}
	return out
}

// quietVerdict is for checkers of operations in quiet time. few says what was seen too seldom if
// none could be judged.
func (l *violations) quietVerdict(judged int64, holds, few string) Verdict {
	v := l.verdict(judged, "operations in fault-free time", holds, l.excused)
	switch {
	case v.Outcome != Holds:
	case len(l.run.Noise) > 0:
		v.Outcome, v.Reason = NotApplicable, "this simulated machine is never quiet: "+list(l.run.Noise)
	case judged == 0:
		v.Outcome, v.Reason = NotApplicable, "not enough data: "+few
	}
	return v
}

// stallWindow is a time in which the machine stalled, or a node that no fault affected. It includes
// the time before and after that may have been slow for the same reason.
type stallWindow struct {
	window
	event *history.Event // the first stall in the window
}

// stallWindows are disjoint and ascending.
func (s *shared) stallWindows() []stallWindow {
	var all []stallWindow
	for _, e := range s.Stalls() {
		from := e.Time - e.Body.(*history.Stall).Nanos
		if s.stalled(from, e.Time) != nil {
			all = append(all, stallWindow{window{from - int64(stallReach), e.Time + int64(stallReach)}, e})
		}
	}
	slices.SortStableFunc(all, func(a, b stallWindow) int { return cmp.Compare(a.from, b.from) })
	var out []stallWindow
	for _, w := range all {
		if n := len(out); n > 0 && w.from <= out[n-1].to {
			out[n-1].to = max(out[n-1].to, w.to)
			continue
		}
		out = append(out, w)
	}
	return out
}
