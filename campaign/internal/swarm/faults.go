package swarm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

// role is the part that a kind of fault plays in a drawn scenario.
type role int

const (
	undrawn role = iota
	// Every seed has a kind that takes a node away: without a failover, the others find little.
	takesAway
	hitsNodes
	hitsLinks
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
		return undrawn // by role; they depend on the release: see extras.go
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
	case k.Links != 0:
		return hitsLinks
	}
	return hitsNodes
}

// playing lists the kinds of these roles: role by role, and each in the order of the table.
func playing(roles ...role) (kinds []string) {
	for _, r := range roles {
		for _, k := range chaos.Kinds() {
			if roleOf(k) == r {
				kinds = append(kinds, k.Name)
			}
		}
	}
	return kinds
}

var (
	awayKinds    = playing(takesAway)
	otherKinds   = playing(hitsNodes, hitsLinks)
	lossKinds    = playing(losesData)
	requestKinds = playing(hitsRequests)
)

func allKinds() []string {
	return slices.Concat(awayKinds, otherKinds, lossKinds, requestKinds, playing(hitsDisks, movesReplicas, stepsClocks, holdsMessages))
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

// usable are those of the kinds that the server can have, and that cannot tear its transactions.
func (d *drawer) usable(kinds []string) []string {
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool {
		canHave := slices.Contains(d.Kinds, kind) && d.s.HasRoomFor(kind)
		return !canHave || (scenario.Fault{Kind: kind}.HoldsRequests() && d.tearable())
	})
}

// noticed is the length from which on a node that is away has lost its session and left the ISRs.
func (d *drawer) noticed() time.Duration {
	return max(d.s.SessionTimeout, cmp.Or(d.ReplicaLag, usualLag)*3/2) + interval
}

// fault draws one that begins at time 0, and lasts either too short to be noticed or long enough.
func (d *drawer) fault(r dice, kind string) scenario.Fault {
	f := scenario.Fault{Kind: kind, Target: d.target(r, kind), For: scenario.Fixed(d.noticed() + r.between(0, 4*time.Second))}
	k := chaos.KindOf(kind)
	if k.Away() && r.one(3) { // around the session, where the cluster may or may not have acted
		f.Brief, f.For = true, scenario.Fixed(r.between(time.Second, d.s.SessionTimeout*3/2))
	}
	f.Clients = k.TakesClients() && r.one(3) && !d.tearable()
	for _, field := range k.Fields {
		d.parameter(r, &f, field.Name)
	}
	return f
}

// parameter draws the value of a field.
func (d *drawer) parameter(r dice, f *scenario.Fault, field string) {
	switch field {
	case "every":
		d.pace(r, f)
	case "way":
		f.Way = pick(r, chaos.WayIn, chaos.WayOut)
	case "by":
		f.By = r.between(20*time.Millisecond, 800*time.Millisecond)
	case "jitter":
		f.Jitter = pick(r, 0, f.By/2).Truncate(time.Millisecond)
	case "bytes_per_second": // less than the load, so that data has to wait
		p := d.s.Workloads.Produce
		f.BytesPerSecond = int64(max(1000, p.Rate*p.ValueBytes/r.in(8, 16)))
	case "ppm":
		f.PPM = pick[int64](r, 20_000, 100_000, 200_000)
	case "factor":
		f.Factor = pick[int64](r, 5, 10, 30)
	}
}

// pace draws how often a fault repeats its step, and has it last for several steps.
func (d *drawer) pace(r dice, f *scenario.Fault) {
	switch k := chaos.KindOf(f.Kind); {
	case k.Class == chaos.Cycling && k.Needs.Any(chaos.KillSignal): // it dies while it starts, or soon after
		f.Every = r.whileStarting()
		f.For = scenario.Fixed(f.Every*2 + time.Second)
	case k.Class == chaos.Cycling: // one node after the other
		f.Every, f.For = 2*time.Second, scenario.Fixed(time.Duration(max(1, d.s.Nodes-1))*startTime)
	case k.Class == chaos.Cutting:
		f.Every = r.between(500*time.Millisecond, d.s.SessionTimeout+time.Second)
		f.For = scenario.Fixed(max(f.For.Fixed, 3*f.Every))
	default:
		f.Every = r.between(200*time.Millisecond, 2*time.Second)
	}
}

// seesRaft reports whether a run knows who leads raft.
func (d *drawer) seesRaft() bool {
	return d.Profile.MetadataLog || slices.Contains(d.Profile.Logged(), "leader")
}

func (d *drawer) target(r dice, kind string) string {
	switch chaos.KindOf(kind).Targets {
	case chaos.OnlyAll, chaos.UsuallyAll:
		return scenario.TargetAll
	case chaos.Pair:
		pair := r.order(d.s.Nodes)[:2]
		return scenario.NodesTarget([]int32{int32(slices.Min(pair) + 1), int32(slices.Max(pair) + 1)})
	}
	first := d.s.Topics[0]
	targets := []string{node(r.Intn(d.s.Nodes)), fmt.Sprintf("leader(%s-%d)", first.Name, r.Intn(int(first.Partitions)))}
	failsOver := d.s.Controllers == 0 || (d.s.Controllers >= fullNodes && chaos.KindOf(kind).HitsControllers)
	if failsOver && d.seesRaft() {
		targets = append(targets, scenario.TargetRaftLeader, scenario.TargetRaftLeader)
	}
	for _, role := range d.s.Workloads.Coordinators() {
		targets = append(targets, string(role), string(role))
	}
	return pick(r, targets...)
}

// node names a node by its index.
func node(index int) string { return fmt.Sprintf("n%d", index+1) }
