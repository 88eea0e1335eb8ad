package checkers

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

func (s *shared) findStall(a *anomaly) (grounds, bool) {
	if a.during == (window{}) {
		return grounds{}, false
	}
	stall := s.stalled(a.during.from, a.during.to)
	if stall == nil {
		return grounds{}, false
	}
	return s.stallGrounds(stall), true
}

// stallGrounds words a stall: of the machine, as the runner saw it, or of a node, as the node
// reported it.
func (s *shared) stallGrounds(stall *history.Event) grounds {
	who := "the machine"
	b := stall.Body.(*history.Stall)
	switch {
	case b.What == history.StallDisk:
		who = "the machine's disk"
	case b.What == history.StallForward:
		who = "soak's port forward"
	case stall.Node != 0:
		who = node(stall.Node)
	}
	return grounds{
		excuse: excuseStall, place: who, window: window{stall.Time - b.Nanos, stall.Time},
		why: fmt.Sprintf("%s stalled meanwhile, for %s until %s", who, time.Duration(b.Nanos).Round(time.Millisecond), s.clock(stall.Time)),
	}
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

// stallTimes are the times of stallWindows.
func (s *shared) stallTimes() (out []window) {
	for _, w := range s.stallWindows() {
		out = append(out, w.window)
	}
	return out
}

// stallIn finds the first of these windows that touches a time.
func stallIn(stalls []stallWindow, w window) *stallWindow {
	i, _ := slices.BinarySearchFunc(stalls, w.from, func(s stallWindow, t int64) int { return cmp.Compare(s.to, t) })
	if i == len(stalls) || stalls[i].from > w.to {
		return nil
	}
	return &stalls[i]
}
