package swarm

import (
	"cmp"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/transition"
	"soak/history"
	"soak/workloads/gen"
)

// role is the part that a kind of fault plays in a drawn scenario.
type role int

const (
	undrawn role = iota
	// Every seed has a kind that takes a node away: without a failover, the others find little.
	takesAway
	hitsNodesOrLinks
	hitsDisks
	// A server that does not sync what it acknowledges survives a loss only by its other replicas.
	losesData
	hitsRequests
	movesReplicas
	stepsClocks
	holdsMessages
)

func roleOf(k chaos.Kind) role {
	switch {
	case k.Needs.Any(chaos.VirtualTime | chaos.FaultShim | chaos.OtherRelease | chaos.ForeignTap):
		return undrawn // a campaign has one real server of one release, and only its own clients
	case k.Needs.Any(chaos.SecondLogDir | chaos.FeatureLevels):
		return undrawn // by role; they depend on the release: see specials
	case k.Class == chaos.Rotting:
		return undrawn // not every server promises to check its files
	case k.Needs.Any(chaos.DiskCalls | chaos.CrashPoints):
		return hitsDisks
	case k.Needs.Any(chaos.DataFolder | chaos.PowerSwitch):
		return losesData
	case k.Needs.Any(chaos.Tap):
		return hitsRequests
	case k.Class == chaos.Shifting:
		return stepsClocks
	case k.Class == chaos.Holding:
		return holdsMessages
	case k.Class == chaos.Moving:
		return movesReplicas
	case k.Away() && k.Targets != chaos.OnlyAll:
		return takesAway
	}
	return hitsNodesOrLinks
}

// allKinds lists those that have a role, in the order of the table.
func allKinds() []string {
	return scenario.KindsWhere(chaos.KindNames(), func(k chaos.Kind) bool { return roleOf(k) != undrawn })
}

// Times of a server that is not made for tests.
const (
	// requestTimeout is when Kafka gives up a request that nobody answers.
	requestTimeout = 30 * time.Second
	// startTime is how long a broker takes until it serves again.
	startTime = 8 * time.Second
	// usualLag stands in for a replica lag time that the profile does not name.
	usualLag = 5 * time.Second
)

// canHave reports whether the server can have a kind, and whether its transactions survive it.
func (d *drawer) canHave(k chaos.Kind) bool {
	tears := scenario.Fault{Kind: k.Name}.HoldsRequests() && d.tears()
	return slices.Contains(d.Kinds, k.Name) && d.s.HasRoomFor(k.Name) && !tears
}

func (d *drawer) tears() bool { return d.s.Tears(d.Offers.Tearable) }

// usable lists the kinds of a role that the seed can have.
func (d *drawer) usable(r role) []string {
	return scenario.KindsWhere(chaos.KindNames(), func(k chaos.Kind) bool { return roleOf(k) == r && d.canHave(k) })
}

// noticed is the length from which on a node that is away has lost its session and left the ISRs.
func (d *drawer) noticed() time.Duration {
	return max(d.s.SessionTimeout, cmp.Or(d.ReplicaLag, usualLag)*3/2) + interval
}

// bearsLosses reports whether each acknowledged record has two copies, or the only node syncs it.
func (d *drawer) bearsLosses() bool {
	return d.keepsTwoCopies() || (d.s.Nodes == 1 && d.Profile.Syncs())
}

// seesRaft reports whether a run knows who leads raft.
func (d *drawer) seesRaft() bool {
	return d.Profile.MetadataLog || slices.Contains(d.Profile.Logged(), "leader")
}

// policy lets aimed groups have the seed's kinds, and those that some transitions need. A seed aims
// at only a few transitions, so that it meets each with several delays.
func (d *drawer) policy(r *gen.Rand, kinds []string) scenario.Policy {
	server := &history.Server{Logged: d.Profile.Logged(), MetadataLog: d.Profile.MetadataLog}
	p := scenario.Policy{
		Kinds:   slices.Concat(kinds, scenario.KindsWhere([]string{chaos.Kill, chaos.Stop, chaos.Partition}, d.canHave)),
		Targets: []string{scenario.SomeNode, scenario.SomeLeader},
		By:      scenario.Delay{Low: 20 * time.Millisecond, High: 800 * time.Millisecond},
		Every:   scenario.Delay{Low: 500 * time.Millisecond, High: d.s.SessionTimeout + time.Second},
		Factors: []int64{5, 10, 30},
		Server:  server, Only: gen.Some(r, r.Between(3, 6), transition.ShownBy(server)),
		Tearable: d.Offers.Tearable, Watched: true,
	}
	if d.seesRaft() {
		p.Targets = append(p.Targets, scenario.TargetRaftLeader, scenario.TargetRaftLeader)
	}
	for _, role := range d.s.Workloads.Coordinators() {
		p.Targets = append(p.Targets, string(role), string(role))
	}
	if d.lateMessages {
		erasing := scenario.KindsWhere(d.usable(losesData), func(k chaos.Kind) bool { return k.ErasesDisk() && d.bearsLosses() })
		p.Kinds = slices.Concat(p.Kinds, d.usable(holdsMessages), erasing)
	}
	return p
}

// fault draws one of some kinds. It lasts either too short to be noticed or long enough, and has
// time for the starts of its nodes.
func (p *faultPolicy) fault(kinds ...string) scenario.Fault {
	k := chaos.KindOf(gen.Pick(p, kinds...))
	if k.Away() && p.OneIn(3) { // around the session, where the cluster may or may not have acted
		return p.draw.Fault(k.Name, p.Millis(time.Second, p.s.SessionTimeout*3/2), true)
	}
	f := p.draw.Fault(k.Name, p.noticed()+p.Millis(0, 4*time.Second), false)
	switch {
	case k.Class == chaos.Cycling && k.Needs.Any(chaos.KillSignal): // it dies while it starts, or soon after
		f.Every = p.whileStarting()
		f.For = scenario.Fixed(f.Every*2 + time.Second)
	case k.Class == chaos.Cycling: // one node after the other
		f.Every, f.For = 2*time.Second, scenario.Fixed(time.Duration(max(1, p.s.Nodes-1))*startTime)
	}
	return p.widen(f)
}

// widen gives faults of a real server's links values that the common drawer does not reach.
func (p *faultPolicy) widen(f scenario.Fault) scenario.Fault {
	if p.Simulated {
		return f
	}
	switch f.Kind {
	case chaos.Flapping: // a step may outlast the session, and the fault has time for three
		f.Every = p.Millis(p.draw.Every.Low, p.draw.Every.High)
		f.For = scenario.Fixed(max(f.For.Fixed, 3*f.Every))
	case chaos.Reset:
		f.Every = p.Millis(200*time.Millisecond, 2*time.Second)
	case chaos.Loss:
		f.PPM = gen.Pick[int64](p, 20_000, 100_000, 200_000)
	}
	return f
}

// whileStarting is a time after a node's start at which it probably catches up.
func (p *faultPolicy) whileStarting() time.Duration {
	return p.Millis(startTime/2, startTime+2*time.Second)
}
