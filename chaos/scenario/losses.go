package scenario

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// notePowerLosses explains what dropPowerLosses leaves out.
const notePowerLosses = "left out, as a server that does not sync what it acknowledges need not survive them: " +
	"power losses of all nodes, and those of a mix, which may hit the last replica in sync"

const noteOnlyPower = "left out, as the profile does not promise disk: {synced: true}: power losses of the only node"

// dropPowerLosses keeps only the power losses that a scenario aims at some nodes, and reports
// whether there were others.
func (s *Scenario) dropPowerLosses() bool {
	before := len(s.Faults) + len(s.Mix.Kinds)
	cutsPower := func(kind string) bool { return chaos.Needs(kind, chaos.PowerSwitch) }
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool { return cutsPower(f.Kind) && (f.Target == TargetAll || s.Nodes == 1) })
	s.Mix.Kinds = slices.DeleteFunc(s.Mix.Kinds, cutsPower)
	return len(s.Faults)+len(s.Mix.Kinds) < before
}

// dropUnnamedFiles leaves out the bit rot of files that no profile names, and reports whether there
// was any.
func (s *Scenario) dropUnnamedFiles() bool {
	before := len(s.Faults)
	s.Faults = slices.DeleteFunc(s.Faults, func(f Fault) bool { return chaos.Does(f.Kind, chaos.Rotting) && f.Files != chaos.FilesSegment })
	return len(s.Faults) < before
}

// refuseLosses refuses a scenario on an attached cluster if it exists to destroy data. Its load
// alone would hold, and seem to answer the scenario's question. Other scenarios only lose such
// faults, as all faults of nodes.
func (s *Scenario) refuseLosses() error {
	kinds := s.FaultKinds()
	if len(kinds) == 1 && s.FaultsNeed(chaos.SecondLogDir|chaos.FeatureLevels) {
		return &Error{
			Msg:  fmt.Sprintf("the scenario %s exists for the fault %s, and Soak never does that to an attached cluster", s.Name, kinds[0]),
			Hint: "have Soak start a cluster with your settings: --profile kafka --config FILE",
		}
	}
	other := func(kind string) bool { return !chaos.Needs(kind, chaos.DataFolder|chaos.PowerSwitch) }
	onlyLosses := s.FaultsNeed(chaos.DataFolder) && !slices.ContainsFunc(kinds, other)
	if !onlyLosses && !slices.Contains(s.Situations, history.LossyReplicaFirst) {
		return nil
	}
	return &Error{
		Msg:  fmt.Sprintf("the scenario %s destroys a broker's data, and Soak never does that to an attached cluster", s.Name),
		Hint: "have Soak start a cluster with your settings: --profile kafka --config FILE",
	}
}
