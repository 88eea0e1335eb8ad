package scenario

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/workloads/workload"
)

func upgrades(f Fault) bool { return chaos.KindOf(f.Kind).Release != chaos.SameRelease }

// Upgrades reports whether nodes are started with another release of their server.
func (s *Scenario) Upgrades() bool { return slices.ContainsFunc(s.Faults, upgrades) }

// OneByOne is the scenario with an upgrade of several nodes as one fault a node, in the order of their ids.
// The run loop lets the cluster become healthy between them. With back, the nodes get their first release
// again after the schedule, in the same way. The target all leaves out the nodes that an earlier
// target such as n1+n2 has brought to the same release.
func (s *Scenario) OneByOne(back bool) *Scenario {
	var faults []Fault
	named := map[int32]string{} // the kind of each node's last such fault, if that named the node
	for _, f := range s.Faults {
		t, err := ParseTarget(f.Target)
		if !upgrades(f) || err != nil || t.Role != TargetAll && len(t.Nodes) == 0 {
			faults = append(faults, f)
			continue
		}
		for id := int32(1); id <= int32(s.Nodes); id++ {
			isNamed := slices.Contains(t.Nodes, id)
			isLeft := t.Role == TargetAll && named[id] != f.Kind
			if isLeft {
				delete(named, id)
			} else if isNamed {
				named[id] = f.Kind
			}
			if isNamed || isLeft {
				one := f
				one.Target, one.Nodes = fmt.Sprintf("n%d", id), nil
				one.At = Fixed(f.At.In(s.ElectionInterval) + time.Duration(len(faults))*time.Millisecond) // their order
				faults, f.Rest = append(faults, one), 0                                                   // only the first node waits for that
			}
		}
	}
	c := s.WithFaults(faults)
	if !back {
		return c
	}
	end := c.ScheduleLength() + 2*c.ElectionInterval
	for _, f := range faults {
		if f.Kind == chaos.Upgrade {
			f.Kind, f.At = chaos.Downgrade, Fixed(end+f.At.In(s.ElectionInterval))
			c.Faults = append(c.Faults, f)
		}
	}
	return c
}

// upgradesInTwoStages reports whether the schedule has two upgrades, and nothing else.
func (s *Scenario) upgradesInTwoStages() bool {
	return len(s.Faults) == 2 && s.Faults[0].Kind == chaos.Upgrade && s.Faults[1].Kind == chaos.Upgrade
}

// shrinkStages fits an upgrade of several nodes, and then of the others, to a small cluster. Two
// nodes get a stage each, so that both releases serve side by side.
func (s *Scenario) shrinkStages() {
	if !s.upgradesInTwoStages() || s.Faults[1].Target != TargetAll {
		return
	}
	first, _ := ParseTarget(s.Faults[0].Target) // Parse has checked it
	if len(first.Nodes) == 0 {
		return
	}
	s.Faults[0].Target, s.Faults[1].Target = "n1", "n2"
	s.Faults = s.Faults[:s.Nodes]
}

// hastenSecondStage takes the time that a shorter run lacks from between the two stages of an
// upgrade. So that run still upgrades all nodes.
func (s *Scenario) hastenSecondStage(lacking time.Duration) {
	if lacking <= 0 {
		return
	}
	first, second := s.Faults[0].At.In(s.ElectionInterval), s.Faults[1].At.In(s.ElectionInterval)
	s.Faults[1].At = Fixed(max(first, second-lacking))
}

// finalLoad is what changes its protocol with the features.
const finalLoad = `transactions: {producers: 2, partitions: 3, writes: 2, pause: 200ms},
  groups: {flavours: [cooperative], members: 2}`

// Finalized is the scenario that raises the feature levels after its schedule, unless it does so
// already. A node is killed before that, and one after it. At last all nodes must restart from what
// they have stored.
func (s *Scenario) Finalized() *Scenario {
	if slices.Contains(s.FaultKinds(), chaos.RaiseFeatures) {
		return s
	}
	c := s.withLoad(finalLoad)
	at, coordinator := c.ScheduleLength(), TargetTransactionCoordinator
	if !c.certain().uses(workload.Transactions) {
		coordinator = TargetAny
	}
	for _, f := range []Fault{
		{Kind: chaos.Kill, Target: TargetAny},
		{Kind: chaos.RaiseFeatures, Target: TargetAll},
		{Kind: chaos.Kill, Target: coordinator},
		{Kind: chaos.RestartAll, Target: TargetAll},
	} {
		at += 2 * c.ElectionInterval
		f.At = Fixed(at)
		c.Faults = append(c.Faults, f)
		c.Minimums.Faults++
		at += c.Window(f, false)
	}
	if c.Duration > 0 {
		c.Duration += at - s.ScheduleLength()
	}
	return c
}

// DowngradesRaised reports whether a node gets its first release back after the feature levels have
// risen. No release starts on levels that it does not know.
func (s *Scenario) DowngradesRaised() bool {
	faults := s.byTime()
	i := slices.IndexFunc(faults, func(f Fault) bool { return f.Kind == chaos.RaiseFeatures })
	return i >= 0 && slices.ContainsFunc(faults[i:], func(f Fault) bool { return f.Kind == chaos.Downgrade })
}
