package runloop

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/gen"
)

// choose returns the nodes that a target means now, for a fault of this kind; none if there is
// none. It leaves out nodes that are down, and those in hit: two faults on one node would heal each
// other.
func (v *view) choose(t scenario.Target, kind string, hit []int32, rand *gen.Rand) []int32 {
	var candidates []int32
	switch t.Role {
	case scenario.TargetAll:
		if len(hit) > 0 {
			return nil
		}
		return v.all()
	case scenario.TargetAny:
		candidates = v.all()
	case scenario.TargetRaftLeader:
		candidates = []int32{v.leader}
	case scenario.TargetFollower:
		candidates = v.followers()
	case scenario.TargetPartitionLeader:
		if v.leader != 0 || v.raftUnseen {
			candidates = slices.DeleteFunc(v.leaders(), func(id int32) bool { return id == v.leader })
		}
	case scenario.TargetGroupCoordinator, scenario.TargetTransactionCoordinator, scenario.TargetShareCoordinator:
		if id, known := v.coordinators.Of(history.Coordinator(t.Role)); known {
			candidates = []int32{id}
		}
	case "leader":
		if c := v.Of(history.TopicPartition{Topic: t.Topic, Partition: t.Partition}); c != nil {
			candidates = []int32{c.Leader}
		}
	case "node":
		candidates = []int32{t.Node}
	case "nodes":
		candidates = slices.Clone(t.Nodes)
	}
	up := v.up()
	for id := int32(v.nodes + 1); int(id) <= v.nodes+v.controllers; id++ {
		if !v.IsDown(id) && chaos.KindOf(kind).HitsControllers {
			up = append(up, id)
		}
	}
	candidates = slices.DeleteFunc(candidates, func(id int32) bool { return !slices.Contains(up, id) || slices.Contains(hit, id) })
	switch {
	case len(candidates) == 0 || (chaos.KindOf(kind).Targets == chaos.Pair && len(candidates) < 2):
		return nil
	case t.Role == "nodes": // those of them that are up and free
		return candidates
	}
	return []int32{candidates[rand.Intn(len(candidates))]}
}

// all is the ids of all nodes, ascending.
func (v *view) all() []int32 {
	var ids []int32
	for id := int32(1); int(id) <= v.nodes; id++ {
		ids = append(ids, id)
	}
	return ids
}
