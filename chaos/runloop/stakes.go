package runloop

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
)

// withIdleLinks lists the nodes that a fault of links should pass over, if its target leaves a
// choice: those whose links it would find idle. Kafka gives a node that has restarted its
// partitions back only after minutes, and until then hardly a client or a peer calls it.
func (v *view) withIdleLinks(t scenario.Target, f scenario.Fault, hit []int32) []int32 {
	var candidates, called []int32
	switch t.Role {
	case scenario.TargetAny:
		candidates = v.all()
	case scenario.TargetFollower:
		candidates = v.followers()
	}
	switch {
	case chaos.KindOf(f.Kind).Links == chaos.ToClients:
		called = v.leaders()
	case f.Way == chaos.WayIn:
		called = v.calledByPeers()
	}
	isBusy := func(id int32) bool { return slices.Contains(called, id) && !slices.Contains(hit, id) && !v.IsDown(id) }
	if !slices.ContainsFunc(candidates, isBusy) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(candidates), isBusy)
}

// calledByPeers lists the nodes that others fetch from: the leaders of raft, and of partitions with
// several replicas.
func (v *view) calledByPeers() []int32 {
	called := []int32{v.leader}
	for _, p := range v.Partitions {
		if c := v.Of(p); c != nil && len(c.Replicas) > 1 {
			called = append(called, c.Leader)
		}
	}
	return called
}

// metIdleLinks lets the run go on without a fault that Soak has chosen itself. One that the user
// has asked for stays unconfirmed, as the run has then not tested what was asked.
func (l *Loop) metIdleLinks(st *step) {
	if l.s.Optional || st.plan.Optional {
		st.fault.Idle = true
		l.run.Note("fault %d, %s, met only idle links, and does not count", st.fault.ID, st.fault.Words())
	}
}
