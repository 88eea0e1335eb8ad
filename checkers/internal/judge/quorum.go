package judge

import (
	"cmp"
	"slices"
)

// NodesAndControllers are the ids of the brokers, and then of the dedicated controllers.
func (s *Shared) NodesAndControllers() (ids []int32) {
	for id := range int32(s.Run.Nodes + s.Run.Controllers()) {
		ids = append(ids, id+1)
	}
	return ids
}

// Voters are the nodes of the controller quorum: the dedicated controllers, or else all.
func (s *Shared) Voters() []int32 {
	ids := s.NodesAndControllers()
	if len(ids) > s.Run.Nodes {
		return ids[s.Run.Nodes:]
	}
	return ids
}

// Crowded are the times that at least so many of the windows have in common. A window that ends at
// 0 has no end.
func Crowded(windows []Window, atLeast int) (out []Window) {
	for _, w := range windows {
		var ends []int64 // of the windows that are open when this one begins
		for _, other := range windows {
			end := cmp.Or(other.To, Never)
			if other.From <= w.From && w.From < end {
				ends = append(ends, end)
			}
		}
		if len(ends) >= atLeast {
			slices.Sort(ends)
			out = append(out, Window{From: w.From, To: ends[len(ends)-atLeast]})
		}
	}
	return out
}
