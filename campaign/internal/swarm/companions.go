package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/servers"
	"soak/workloads/gen"
)

// This file disturbs the services that a server's nodes depend on, such as etcd or an object store.

const (
	// leaseOutage outlasts the usual lease of 10 s.
	leaseOutage = 15 * time.Second
	// reconnectTime is how long the nodes probably take to use a companion again.
	reconnectTime = 3 * time.Second
)

// outageKinds has no kill: the profile does not say whether a companion's data survives one.
var outageKinds = []string{chaos.Pause, chaos.Partition}

// storesOf names the companions without the gateway, which is a part of the server.
func storesOf(p servers.Profile) (names []string) {
	for _, c := range p.Companions {
		if !c.IsGateway() {
			names = append(names, c.Name)
		}
	}
	return names
}

func outageOf(companion, kind string, length time.Duration) scenario.Fault {
	return scenario.Fault{Kind: kind, Target: "companion(" + companion + ")", For: scenario.Fixed(length)}
}

// companionOutage draws one, unless it could tear a transaction: the nodes hold requests back.
func (p *faultPolicy) companionOutage() []scenario.Fault {
	stores := storesOf(p.Profile)
	kinds := scenario.KindsWhere(outageKinds, p.canHave)
	if len(stores) == 0 || len(kinds) == 0 || p.tears() {
		return nil
	}
	length := gen.Pick(p, leaseOutage, p.Millis(time.Second, leaseOutage))
	return []scenario.Fault{outageOf(gen.Pick(p, stores...), gen.Pick(p, kinds...), length)}
}

// WithCompanionPauses pauses each companion once, after the faults of a scenario. It cuts none off:
// only traffic confirms that, so an idle store would cost the run its verdict. The calm at the end
// keeps its length.
func WithCompanionPauses(s *scenario.Scenario, p servers.Profile) *scenario.Scenario {
	stores := storesOf(p)
	if len(stores) == 0 || len(s.Faults) == 0 {
		return s
	}
	faults := slices.Clone(s.Faults)
	at := faults[len(faults)-1].At.In(s.ElectionInterval) + s.ElectionInterval
	for _, store := range stores {
		f := outageOf(store, chaos.Pause, leaseOutage)
		f.At = scenario.Fixed(at) // it waits until the faults before it are healed
		faults = append(faults, f)
	}
	longer := s.WithFaults(faults)
	longer.Intervals += len(stores) * int((leaseOutage+reconnectTime)/s.ElectionInterval)
	return longer
}
