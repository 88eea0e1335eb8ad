package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

// QuietTime is the time under load without faults. It leaves out the time after each fault
// (`after`, in ns), and the liveness phase.
func QuietTime(run *history.Run, faults []*history.Fault, loadEnd, after int64) []Window {
	return Undisturbed(run, FaultTimes(faults), loadEnd, after)
}

// FaultTimes are the periods of faults. One that has not ended has no end.
func FaultTimes(faults []*history.Fault) []Window {
	var out []Window
	for _, f := range faults {
		if f.Asked != 0 {
			out = append(out, Window{f.Asked, f.Healed})
		}
	}
	return out
}

// Undisturbed is the time under load without these disturbances, and without the time after each
// (`after`, in ns). It leaves out the liveness phase as well.
func Undisturbed(run *history.Run, busy []Window, loadEnd, after int64) []Window {
	whole := Window{run.Phase("steady").Start, loadEnd}
	if whole.From == 0 {
		return nil
	}
	busy = slices.Clone(busy)
	if p := run.Phase("liveness"); p.Name != "" {
		busy = append(busy, Window{p.Start, p.End})
	}
	for i, b := range busy {
		if b.To != 0 {
			busy[i].To += after
		}
	}
	return Without([]Window{whole}, busy)
}

func (s *Shared) ISRBound() time.Duration { return s.Traits().Bounds.fullISR }

// Recovering is the time from the end of a fault to quiet time.
func (s *Shared) Recovering() int64 { return int64(s.Traits().Bounds.quiet) }

// LoadEnd is when the load stopped. From then on, nodes need not recover any more.
func (s *Shared) LoadEnd() int64 {
	isCut := slices.ContainsFunc(s.notes.Truncated, func(f string) bool { return strings.HasPrefix(f, history.EventsFile) })
	if isCut || s.HistoryCut() {
		return min(s.stopped(), min(s.LastEvent(), s.LastAnswer())-int64(cutMargin))
	}
	return cmp.Or(s.Run.Phase("drain").Start, min(s.stopped(), s.LastEvent()))
}

// MayTrustClocks reports whether times of different nodes can be compared: no fault changed their
// clocks.
func (s *Shared) MayTrustClocks() bool { return trustedClocks(s.Faults()) }

// Quiet is the time under load without faults. It leaves out the time after each fault until the
// ISRs must be full, and the liveness phase. A noisy machine is never quiet.
func (s *Shared) Quiet() []Window { return s.QuietFor(history.Requests()...) }

// QuietFor is the quiet time of a client that sends only these requests.
func (s *Shared) QuietFor(requests ...history.Request) []Window {
	if len(s.Run.Noise) > 0 {
		return nil
	}
	return Undisturbed(s.Run, append(FaultTimes(s.Hindering(requests...)), s.Shrunk()...), s.LoadEnd(), int64(s.Traits().Bounds.quiet))
}

// Shrunk are the times in which a foreign cluster lacked a replica in an ISR. How long it takes to
// be itself again is its own affair, which recovery judges.
func (s *Shared) Shrunk() (out []Window) {
	if !s.Traits().MetadataLog {
		return nil
	}
	for _, states := range s.States() {
		for i, at := range states {
			if at.Full() {
				continue
			}
			w := Window{From: at.Time}
			if i+1 < len(states) {
				w.To = states[i+1].Time
			}
			out = append(out, w)
		}
	}
	return out
}

// QuietVerdict is for checkers of operations in quiet time. few says what was seen too seldom if
// none could be judged.
func (l *Base) QuietVerdict(judged int64, holds, few string) Verdict {
	v := l.Verdict(judged, "operations in fault-free time", holds, nil)
	if load := l.LoadEnd() - l.Run.Phase("steady").Start; judged > 0 {
		v.Measures = append(v.Measures, Measure{Name: "time of faults and recoveries, left out", Seen: (load - LengthOf(l.Quiet())) / NanosOfSecond, Unit: "s"})
	}
	switch {
	case v.Outcome != Holds:
	case len(l.Run.Noise) > 0:
		v.Outcome, v.Reason = NotApplicable, "this simulated machine is never quiet: "+Listed(l.Run.Noise)
	case judged == 0:
		v.Outcome, v.Reason = NotApplicable, "not enough data: "+few
	}
	return v
}

func trustedClocks(faults []*history.Fault) bool {
	return !slices.ContainsFunc(faults, func(f *history.Fault) bool { return strings.HasPrefix(f.Kind, "clock") })
}
