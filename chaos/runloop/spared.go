package runloop

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
)

// aroundSpared keeps a fault that restarts nodes away from Config.Spared. If it had no other
// target, another node that is free takes its place. The step then names its nodes, so that the
// record and the executed schedule say what happened.
func (l *Loop) aroundSpared(st *step, nodes []int32) []int32 {
	kind := st.plan.Kind
	if !slices.Contains(nodes, l.c.Spared) || !chaos.KindOf(kind).Restarts() {
		return nodes
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(id int32) bool { return id == l.c.Spared })
	if len(nodes) == 0 {
		taken := l.faults.hitBy(func(other string) bool { return l.clash(other, kind) })
		nodes = l.view.choose(scenario.Target{Role: scenario.TargetAny}, kind, append(taken, l.c.Spared, l.lastCopy(kind)), l.rand)
	}
	if len(nodes) > 0 {
		st.plan.Target = scenario.NodesTarget(nodes)
		st.fault.Target = st.plan.Target
		st.target, _ = scenario.ParseTarget(st.plan.Target) // it was just written
	}
	return nodes
}
