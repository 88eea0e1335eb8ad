package scenario

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/servers"
	"soak/workloads/workload"
)

// Targets that only the cluster's layout gives a meaning. A cluster without such a thing goes
// without the fault.
const (
	targetController = "controller" // the active one, if controllers are dedicated
	targetRack       = "rack"       // all nodes of the rack with most brokers
)

// InLayout is the scenario with the targets controller and rack replaced by what they stand for. It
// also drops an optional workload that needs Kafka's administration, if the server lacks that. The
// zero profile stands for the reference broker.
func (s *Scenario) InLayout(p servers.Profile) *Scenario {
	c := s.clone()
	rack := largestRack(p.Racks, s.Nodes)
	for i := range c.Faults {
		switch f := &c.Faults[i]; {
		case f.Target == targetController && s.Controllers > 0 && p.HasRoles() && p.MetadataLog && slices.Contains(p.Logged(), "leader"):
			f.Target = TargetRaftLeader
		case f.Target == targetRack && rack != nil:
			if f.Target = NodesTarget(rack); !history.Minority(rack, s.Nodes, s.Controllers) {
				f.Until = "" // nobody can take over
			}
		}
	}
	if absent := func(f Fault) bool { return f.Target == targetController || f.Target == targetRack }; slices.ContainsFunc(c.Faults, absent) {
		c.dropFaults(absent)
	}
	for _, w := range c.Workloads.Optional() {
		if w.Administers && !Administered(p) {
			c.Workloads = c.Workloads.Without(w.Name)
		}
	}
	return c
}

// Administered reports whether a server can have the workloads that change its settings.
func Administered(p servers.Profile) bool { return p.MetadataLog && p.Gateway() == nil }

// Administers reports whether the scenario has such a workload.
func (s *Scenario) Administers() bool {
	return slices.ContainsFunc(s.Workloads.Active(), func(w workload.Configured) bool { return w.Administers })
}

// WithControllers is the scenario with so many dedicated controllers, whatever later settings say.
// With fewer than three, none takes over from another.
func (s *Scenario) WithControllers(count int) *Scenario {
	c := s.clone()
	if c.Controllers, c.OwnLayout = min(count, maxControllers), false; count == 1 || count == 2 {
		c.dropSituations(history.RaftFailover)
		for i := range c.Faults {
			if f := &c.Faults[i]; f.Target == TargetRaftLeader {
				f.Until = ""
			}
		}
	}
	return c
}

const maxControllers = 5

// largestRack is nil if all brokers share one, as nothing would be left.
func largestRack(racks []string, brokers int) (nodes []int32) {
	sizes, largest := map[string]int{}, ""
	for _, rack := range racks[:min(brokers, len(racks))] {
		if sizes[rack]++; sizes[rack] > sizes[largest] {
			largest = rack
		}
	}
	for i, rack := range racks {
		if rack == largest && len(sizes) > 1 {
			nodes = append(nodes, int32(i+1))
		}
	}
	return nodes
}

func (t Target) ofLayout() bool { return t.Role == targetController || t.Role == targetRack }

// highest is the last id that the target names; 0 for a role.
func (t Target) highest() int { return int(slices.Max(append([]int32{t.Node}, t.Nodes...))) }

// hitsController reports whether a fault is meant for a dedicated controller.
func (s *Scenario) hitsController(f Fault) bool {
	t, _ := ParseTarget(f.Target) // Parse has checked it
	return s.Controllers > 0 && chaos.KindOf(f.Kind).HitsControllers && (t.Role == TargetRaftLeader || t.highest() > s.Nodes)
}

// refuseRenumbering keeps a fault from hitting a controller instead of a broker, or the other way.
func (s *Scenario) refuseRenumbering(brokers int) *Error {
	for i, f := range s.Faults {
		t, _ := ParseTarget(f.Target) // Parse has checked it
		if s.Controllers > 0 && brokers != s.Nodes && (t.highest() > s.Nodes || brokers >= fullNodes && t.highest() > brokers) {
			return &Error{Msg: fmt.Sprintf("fault %d: target %q: with %d brokers, that is another node", i+1, f.Target, brokers), Hint: "leave out --nodes or change the scenario"}
		}
	}
	return nil
}
