// Package swarm draws scenarios for a real server (swarm testing, Groce et al., ISSTA 2012). Each
// seed has only a few kinds of fault and of load, so rare combinations occur that a mix of all
// kinds would hide. Package campaign/clusters calls it; package chaos/sim draws for the simulator.
//
//	s := swarm.Draw(7, swarm.Server{Profile: p, Kinds: kinds, Offers: offers})
//
// It must not draw what a correct server does not survive, or what shows a known flaw of Kafka's
// protocol. Each run leaves out what provokes the known bugs of its release. The package starts
// nothing: the same seed and Server give the same scenario.
package swarm

import (
	"cmp"
	"fmt"
	"time"

	"soak/chaos/scenario"
	"soak/servers"
	"soak/workloads/gen"
)

// Server is what a scenario is drawn for.
type Server struct {
	Profile  servers.Profile
	Kinds    []string          // of fault that it can have on its driver
	Offers   Offers            // as a start has shown
	Defaults scenario.Defaults // the user's settings for topics
	// Asked is what the user has fixed: Nodes, SessionTimeout, Client and ClientProtocol. Duration is
	// the time for faults.
	Asked      scenario.Flags
	ReplicaLag time.Duration // 0: unknown
	Simulated  bool          // it is the reference broker, in the simulator
}

const (
	// defaultLength is the time for faults. With the start and the end of a cluster of Kafka, a run
	// then takes two to three minutes.
	defaultLength = 80 * time.Second
	// interval is only a unit of time: no profile's server is told of it.
	interval = time.Second
	// steady is the load before the first fault. errors-quiet leaves out the first 10 s.
	steady = 16 * time.Second
	// leastRounds is how often a run must see what the server does from time to time.
	leastRounds = 10
)

// Draw returns the scenario of a seed.
func Draw(seed uint64, server Server) *scenario.Scenario {
	d := &drawer{Server: server, seed: seed, s: server.base(fmt.Sprintf("swarm-%d", seed))}
	d.s.Description = fmt.Sprintf("drawn from seed %d for the profile %s", seed, server.Profile.Name)
	d.s.AvoidKnownBugs = true
	d.planned = shapeWithLoadOf(seed)
	d.planned.clusterShape = d.fit(d.planned.clusterShape)
	d.cluster(d.stream("cluster"))
	d.topics(d.stream("topics"))
	d.load(d.stream("load"))
	d.loadForLateMessages(d.stream("load of late messages"))
	end := max(d.schedule(d.stream("faults")), leastRounds*server.Profile.Interval)
	d.tiers(d.stream("tiers"), end)
	d.s.Intervals = int((end + interval - 1) / interval)
	d.s.Minimums.Intervals = d.s.Intervals
	for _, f := range d.s.Faults {
		if !f.Optional {
			d.s.Minimums.Faults++
		}
	}
	d.age(d.stream("age"))
	d.s.Minimums.AckedRecords = d.s.Workloads.Produce.Rate * int(steady/time.Second) / 2
	return d.s
}

// base is what all scenarios for the server have in common.
func (s Server) base(name string) *scenario.Scenario {
	return &scenario.Scenario{
		Name: name, Nodes: cmp.Or(s.Asked.Nodes, 3), ElectionInterval: interval, Steady: int(steady / interval),
		SessionTimeout: max(cmp.Or(s.Asked.SessionTimeout, 3*time.Second), s.Profile.Session),
		Client:         s.Asked.Client, ClientProtocol: s.Asked.ClientProtocol,
		Optional: true,
	}
}

// drawer is a seed on its way to a scenario.
type drawer struct {
	Server
	seed    uint64
	planned shapeWithLoad
	s       *scenario.Scenario

	lateMessages bool // its episodes have some
}

// stream gives each part its own choices, so that a change to one part leaves the others alone.
func (d *drawer) stream(part string) *gen.Rand { return gen.Stream(d.seed, part) }
