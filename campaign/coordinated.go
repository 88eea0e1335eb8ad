package campaign

import (
	"slices"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/workload"
)

// lessCoordination takes groups and transactions away or makes them smaller, and has clients speak
// the current protocol.
func lessCoordination(s *shrinker) []change {
	var drop, shrink []change
	for _, w := range s.best.Workloads.Active() {
		settings, can := w.Settings.(workload.Shrinking)
		if !can {
			continue
		}
		drop = append(drop, func(c *scenario.Scenario) { setLoad(c, c.Workloads.Without(w.Name)) })
		for _, smaller := range settings.Smaller() {
			shrink = append(shrink, func(c *scenario.Scenario) { setLoad(c, c.Workloads.With(w.Name, smaller)) })
		}
	}
	return slices.Concat(drop, shrink, []change{func(c *scenario.Scenario) { c.ClientProtocol = "" }})
}

// setLoad fits the faults to a smaller load. Those of requests that nobody sends go. Those of a
// coordinator that is gone stay on the node that they hit, or take any partition's leader.
func setLoad(c *scenario.Scenario, w scenario.Workloads) {
	gone := slices.DeleteFunc(c.Workloads.Coordinators(), func(role history.Coordinator) bool { return slices.Contains(w.Coordinators(), role) })
	c.Workloads = w
	c.Faults = slices.DeleteFunc(c.Faults, func(f scenario.Fault) bool { return f.OfRequests() && !w.Sends(f.Request) })
	for i := range c.Faults {
		f := &c.Faults[i]
		if !slices.Contains(gone, history.Coordinator(f.Target)) {
			continue
		}
		if f.Target, f.Role = scenario.TargetPartitionLeader, ""; len(f.Nodes) > 0 {
			f.Target = scenario.NodesTarget(f.Nodes)
		}
	}
}
