package swarm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

// The kinds that are drawn. Every seed has one that takes a node away: without a failover, the
// others find little.
var (
	awayKinds  = []string{chaos.Kill, chaos.Stop, chaos.Pause, chaos.Partition}
	otherKinds = []string{
		chaos.RestartAll, chaos.Rolling, chaos.CrashLoop, chaos.SlowNode,
		chaos.OneWay, chaos.Bridge, chaos.AllApart, chaos.ClientsCut, chaos.Flapping, chaos.Reset, chaos.Delay, chaos.Bandwidth, chaos.Loss,
	}
)

func allKinds() []string {
	return slices.Concat(awayKinds, otherKinds, lossKinds, requestKinds, []string{chaos.Reassign})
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
		// A link that is cut holds requests back, and passes them on when it is healed.
		delays := scenario.Fault{Kind: kind}.Delays() || kind == chaos.ClientsCut
		return !slices.Contains(d.Kinds, kind) || delays && d.tearable()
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
	switch kind {
	case chaos.CrashLoop: // it dies while it starts, or soon after
		f.Every = r.whileStarting()
		f.For = scenario.Fixed(f.Every*2 + time.Second)
	case chaos.Rolling:
		f.Every, f.For = 2*time.Second, scenario.Fixed(time.Duration(d.s.Nodes-1)*startTime)
	case chaos.Flapping:
		f.Every = r.between(500*time.Millisecond, d.s.SessionTimeout+time.Second)
		f.For = scenario.Fixed(max(f.For.Fixed, 3*f.Every))
	case chaos.Reset:
		f.Every = r.between(200*time.Millisecond, 2*time.Second)
	case chaos.OneWay:
		f.Way = pick(r, chaos.WayIn, chaos.WayOut)
	case chaos.Delay:
		f.By = r.between(20*time.Millisecond, 800*time.Millisecond)
		f.Jitter = pick(r, 0, f.By/2).Truncate(time.Millisecond)
	case chaos.Bandwidth: // less than the load, so that data has to wait
		p := d.s.Workloads.Produce
		f.BytesPerSecond = int64(max(1000, p.Rate*p.ValueBytes/r.in(8, 16)))
	case chaos.Loss:
		f.PPM = pick[int64](r, 20_000, 100_000, 200_000)
	case chaos.SlowNode:
		f.Factor = pick[int64](r, 5, 10, 30)
	}
	return f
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
	if d.s.Controllers == 0 && d.seesRaft() {
		targets = append(targets, scenario.TargetRaftLeader, scenario.TargetRaftLeader)
	}
	for _, role := range d.s.Workloads.Coordinators() {
		targets = append(targets, string(role), string(role))
	}
	return pick(r, targets...)
}

// node names a node by its index.
func node(index int) string { return fmt.Sprintf("n%d", index+1) }
