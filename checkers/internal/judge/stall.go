package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/history"
)

// stallReach is how long before and after a stall an operation may have been slow for the same
// reason.
const stallReach = time.Second

// Stalled finds a stall in a window that no fault explains. A node that a fault paused does not
// count. The runner's own stalls have the number 0, as some brokers of others do.
func (s *Shared) Stalled(from, to int64) *history.Event {
	for _, e := range s.Stalls() {
		begin := e.Time - e.Body.(*history.Stall).Nanos
		if e.Time < from || begin > to {
			continue
		}
		ours := slices.ContainsFunc(s.ClusterFaults(), func(f *history.Fault) bool {
			return e.Node != 0 && slices.Contains(f.Nodes, e.Node) && f.Asked <= e.Time && (f.Healed == 0 || begin <= f.Healed)
		})
		if !ours {
			return e
		}
	}
	return nil
}

func (s *Shared) findStall(a *Anomaly) (Grounds, bool) {
	if a.During == (Window{}) || a.Kind == KindStopped { // only a long stall explains a stop
		return Grounds{}, false
	}
	stall := s.Stalled(a.During.From, a.During.To)
	if stall == nil {
		return Grounds{}, false
	}
	return s.StallGrounds(stall), true
}

// StallGrounds words a stall: of the machine, as the runner saw it, or of a node, as the node
// reported it.
func (s *Shared) StallGrounds(stall *history.Event) Grounds {
	who := "the machine"
	b := stall.Body.(*history.Stall)
	switch {
	case b.What == history.StallDisk:
		who = "the machine's disk"
	case b.What == history.StallForward:
		who = "soak's port forward"
	case stall.Node != 0:
		who = NodeName(stall.Node)
	}
	return Grounds{
		Excuse: ExcuseStall, Place: who, Window: Window{From: stall.Time - b.Nanos, To: stall.Time},
		Why: fmt.Sprintf("%s stalled meanwhile, for %s until %s", who, time.Duration(b.Nanos).Round(time.Millisecond), s.Clock(stall.Time)),
	}
}

// StallWindow is a time in which the machine stalled, or a node that no fault affected. It includes
// the time before and after that may have been slow for the same reason.
type StallWindow struct {
	Window
	Event *history.Event // the first stall in the window
}

// StallWindows are disjoint and ascending.
func (s *Shared) StallWindows() []StallWindow {
	var all []StallWindow
	for _, e := range s.Stalls() {
		from := e.Time - e.Body.(*history.Stall).Nanos
		if s.Stalled(from, e.Time) != nil {
			all = append(all, StallWindow{Window{From: from - int64(stallReach), To: e.Time + int64(stallReach)}, e})
		}
	}
	slices.SortStableFunc(all, func(a, b StallWindow) int { return cmp.Compare(a.From, b.From) })
	var out []StallWindow
	for _, w := range all {
		if n := len(out); n > 0 && w.From <= out[n-1].To {
			out[n-1].To = max(out[n-1].To, w.To)
			continue
		}
		out = append(out, w)
	}
	return out
}

// StallTimes are the times of StallWindows.
func (s *Shared) StallTimes() (out []Window) {
	for _, w := range s.StallWindows() {
		out = append(out, w.Window)
	}
	return out
}

// StallIn finds the first of these windows that touches a time.
func StallIn(stalls []StallWindow, w Window) *StallWindow {
	i, _ := slices.BinarySearchFunc(stalls, w.From, func(s StallWindow, t int64) int { return cmp.Compare(s.To, t) })
	if i == len(stalls) || stalls[i].From > w.To {
		return nil
	}
	return &stalls[i]
}
