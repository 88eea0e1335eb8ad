package checkers

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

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
	busy = slices.Clone(busy)
	if p := run.Phase("liveness"); p.Name != "" {
		busy = append(busy, window{p.Start, p.End})
	}
	for i, b := range busy {
		if b.to != 0 {
			busy[i].to += after
		}
	}
	return without([]window{whole}, busy)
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
	v := l.verdict(judged, "operations in fault-free time", holds, nil)
	if load := l.loadEnd() - l.run.Phase("steady").Start; judged > 0 {
		v.Measures = append(v.Measures, Measure{Name: "time of faults and recoveries, left out", Seen: (load - lengthOf(l.quiet())) / nanosOfSecond, Unit: "s"})
	}
	switch {
	case v.Outcome != Holds:
	case len(l.run.Noise) > 0:
		v.Outcome, v.Reason = NotApplicable, "this simulated machine is never quiet: "+list(l.run.Noise)
	case judged == 0:
		v.Outcome, v.Reason = NotApplicable, "not enough data: "+few
	}
	return v
}
