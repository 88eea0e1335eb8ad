package runloop

import (
	"soak/chaos"
)

// clash reports whether faults of these kinds cannot be on one node of this cluster at once.
func (l *Loop) clash(a, b string) bool {
	if l.c.Simulated {
		return chaos.HealEachOther(a, b)
	}
	return chaos.Clash(a, b) || l.c.PacketFilters && (removesFilter(a, b) || removesFilter(b, a))
}

func removesFilter(restart, filter string) bool {
	return chaos.KindOf(restart).Restarts() && chaos.Does(filter, chaos.Resetting, chaos.Losing)
}
