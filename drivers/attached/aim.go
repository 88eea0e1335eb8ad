package attached

import (
	"slices"

	"soak/history"
)

// aimLimit is how long after the load's start faults wait for a coordinator to show itself (ns).
const aimLimit = 20 * second

// aim is a coordinator whose broker comes before the others: only its loss shows a failover.
type aim struct {
	role history.Coordinator
	left int // faults that are still to hit it
}

func aimsOf(c Config) []aim {
	var m history.Minimums
	if c.Plan != nil {
		m = c.Plan.Minimums
	}
	wanted := map[history.Coordinator]int{history.GroupCoordinator: m.GroupFailovers, history.TransactionCoordinator: m.TxnFailovers, history.ShareCoordinator: m.ShareFailovers}
	var out []aim
	for _, role := range c.Workloads.Coordinators() {
		out = append(out, aim{role, max(1, wanted[role])})
	}
	return out
}

// aimed are the brokers that the next fault should hit.
func (l *Loop) aimed() []int32 {
	var ids []int32
	for _, a := range l.breaking.aims {
		if id, known := l.coordinators.Of(a.role); known && a.left > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// takingAim reports whether the first fault had better wait until a coordinator is known.
func (l *Loop) takingAim() bool {
	b := l.breaking
	return b.fault.ID == 0 && len(b.aims) > 0 && len(l.aimed()) == 0 && l.now < l.loadFrom+aimLimit
}

// struck counts a fault on these brokers, and returns the first role that it was aimed at, or "".
func (l *Loop) struck(nodes []int32) (role string) {
	for i := range l.breaking.aims {
		a := &l.breaking.aims[i]
		if id, known := l.coordinators.Of(a.role); known && a.left > 0 && slices.Contains(nodes, id) {
			if a.left--; role == "" {
				role = string(a.role)
			}
		}
	}
	return role
}
