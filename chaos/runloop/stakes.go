package runloop

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
)

// withoutClients lists the nodes that a fault of the clients' links should pass over, if its target
// leaves a choice: those that lead nothing. Kafka gives a node that has restarted its partitions
// back only after minutes, and until then hardly a client talks to it.
func (v *view) withoutClients(t scenario.Target, kind string, hit []int32) []int32 {
	var candidates []int32
	switch {
	case chaos.KindOf(kind).Links != chaos.ToClients:
	case t.Role == scenario.TargetAny:
		candidates = v.all()
	case t.Role == scenario.TargetFollower:
		candidates = v.followers()
	}
	leaders := v.leaders()
	leads := func(id int32) bool { return slices.Contains(leaders, id) && !slices.Contains(hit, id) && !v.IsDown(id) }
	if !slices.ContainsFunc(candidates, leads) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(candidates), leads)
}
