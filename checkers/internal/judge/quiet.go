package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/history"
)

func (s *Shared) ISRBound() time.Duration { return s.Traits().Bounds.fullISR }

// LoadEnd is when the load stopped. From then on, nodes need not recover any more.
func (s *Shared) LoadEnd() int64 {
	isCut := slices.ContainsFunc(s.notes.Truncated, func(f string) bool { return strings.HasPrefix(f, history.EventsFile) })
	if isCut || s.HistoryCut() {
		return min(s.stopped(), min(s.LastEvent(), s.LastAnswer())-int64(cutMargin))
	}
	return cmp.Or(s.Run.Phase("drain").Start, min(s.stopped(), s.LastEvent()))
}

// MayTrustClocks reports whether the times of events can be compared: they are Soak's own, or no
// fault changed the nodes' clocks. For the times that a server acts on, see Stepped.
func (s *Shared) MayTrustClocks() bool { return trustedClocks(s.Faults()) || s.Traits().SoaksTimes }

// Quiet is the time under load without faults. It leaves out the time after each fault until the
// ISRs must be full, and the liveness phase. A noisy machine is never quiet.
func (s *Shared) Quiet() []Window { return s.QuietFor(history.Requests()...) }

// QuietFor is the quiet time of a client that sends only these requests.
func (s *Shared) QuietFor(requests ...history.Request) []Window {
	return s.Calm(ForClients).Sending(requests...).Until(s.LoadEnd())
}

// shrunk are the times in which a foreign cluster lacked a replica in an ISR. How long it takes to
// be itself again is its own affair, which recovery judges.
func (s *Shared) shrunk() (out []Window) {
	if !s.Traits().MetadataLog {
		return nil
	}
	for p := range s.Partitions() {
		states := s.Timeline().Log(p)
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
