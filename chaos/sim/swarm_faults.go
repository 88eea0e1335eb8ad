package sim

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/gen"
)

const (
	// raftElection is about how long raft is without a leader when it has lost one.
	raftElection = 1500 * time.Millisecond
	// firstGroup is when the load is under way, so that a group of faults can be aimed.
	firstGroup = 2 * time.Second
	// leastIntervals is what coverage demands of every run.
	leastIntervals = 10
	// mostLosses is how many faults of a dense schedule may take unsynced records. With more, the last
	// in-sync replica of every partition is soon hit, and no record is guaranteed any more.
	mostLosses = 2
)

// Bounds of slowness. A call that has begun is not cut short when the fault is healed: after a sync
// that takes a minute, the cluster would not become healthy in time.
const (
	slowestSync = 500 * time.Millisecond
	slowestTurn = 50 * time.Millisecond
)

// faultPolicy decides which faults a simulated seed has, and how dense they are.
type faultPolicy struct {
	*scenario.Drawer
	o     SwarmOptions
	s     *scenario.Scenario
	count int // of faults in a dense schedule
}

// faults draws the schedule, once the topics and the workloads with coordinators are known.
func (d *draw) faults(r *gen.Rand) {
	p := faultPolicy{Drawer: d.s.NewDrawer(r, d.policy()), o: d.o, s: d.s, count: d.count}
	isBusy := d.count > 0 && !d.solo && !d.o.Aimed
	isFree := isBusy && d.o.Kinds == nil
	asksForLate := slices.ContainsFunc(d.o.Kinds, func(kind string) bool { return chaos.Does(kind, chaos.Holding) })
	room := d.o.Length - firstGroup
	switch {
	case d.solo:
		p.oneByOne()
	case asksForLate || (isFree && r.OneIn(6)): // a dense schedule would hide what one message does
		p.Lay(firstGroup, p.Fill(room, room, p.lateGroup)...)
	case isFree && r.OneIn(5):
		p.Lay(firstGroup, p.Fill(room, room, p.Transition)...)
	case isBusy && p.dense():
		p.addToDense()
	case r.OneIn(2) || d.o.Aimed:
		p.deathsAlone()
	}
	if !d.o.Aimed {
		p.requestFaults(isBusy)
	}
	if r.OneIn(2) {
		others := withoutTearing(d.s, []string{chaos.Kill, chaos.Kill, chaos.Partition, chaos.Pause})
		d.s.Liveness = scenario.Liveness{Core: p.Nodes(r.Between(d.s.Nodes/2+1, d.s.Nodes-1)), Others: gen.Pick(r, others...)}
	}
	d.s.SortFaults()
	p.fewLosses()

	// Intervals count only while raft has a leader. So the longer faults keep a cluster down, the
	// longer its load goes on after them.
	healthy := d.o.Length
	if len(d.s.Faults) > 0 {
		healthy = d.o.Length/2 + d.calm
	}
	d.s.Intervals = max(leastIntervals, int(healthy/d.s.ElectionInterval))
	d.s.Minimums.Intervals = d.s.Intervals
}

// policy has every kind that the simulator can inject, unless the options name some.
func (d *draw) policy() scenario.Policy {
	p := scenario.Policy{Kinds: d.o.Kinds, Simulated: true, Factors: []int64{5, 50, 500}, Requests: d.requests()}
	if p.Kinds == nil {
		// A chain of late messages may erase a disk, which only synced copies on two nodes survive.
		hasOneCopy := slices.ContainsFunc(d.s.Topics, func(t scenario.Topic) bool { return t.MinInsyncReplicas < 2 })
		bearsLoss := d.s.Flush != scenario.FlushNone && !hasOneCopy
		p.Kinds = scenario.KindsWhere(Capabilities().Kinds(), func(k chaos.Kind) bool { return bearsLoss || !k.ErasesDisk() })
	}
	p.Kinds = withoutTearing(d.s, p.Kinds)
	p.Targets = slices.Repeat([]string{scenario.TargetRaftLeader, scenario.SomeLeader, scenario.SomeNode}, 2)
	p.Targets = append(p.Targets, scenario.TargetFollower, scenario.SomePair)
	for _, role := range slices.Repeat(d.s.Workloads.Coordinators(), 2) {
		p.Targets = append(p.Targets, string(role))
	}
	return p
}

// withoutTearing leaves out the kinds that would tear older transactions on a correct broker, too.
func withoutTearing(s *scenario.Scenario, kinds []string) []string {
	return scenario.KindsWhere(kinds, func(k chaos.Kind) bool {
		return !s.OlderTransactions() || !scenario.Fault{Kind: k.Name}.Delays()
	})
}

// fault draws one that overlaps others. Most are short, or a run would have no time to recover.
func (p *faultPolicy) fault(kind string, at time.Duration) scenario.Fault {
	k := chaos.KindOf(kind)
	low, high := cmp.Or(k.Low, 10*time.Millisecond), cmp.Or(k.High, 6*time.Second)
	if !p.OneIn(6) && !k.SparesNodes() {
		high = min(high, 1200*time.Millisecond)
	}
	f := p.Fault(kind, p.Scaled(low, max(low, min(high, p.o.Length/4))), !p.OneIn(6) || !k.Lone())
	f.At, f.Overlap = scenario.Fixed(at), true
	if k.Class == chaos.Cycling && k.Needs.Any(chaos.KillSignal) { // it kills more than once
		f.For = scenario.Fixed(f.Every * time.Duration(p.Between(2, 8)))
	}
	most := slowestTurn / p.s.Sim.TurnMax
	if k.Class == chaos.Straining {
		most = slowestSync / p.s.Sim.SyncMax
	}
	f.Factor = min(f.Factor, max(2, int64(most)/max(p.s.Sim.SlowFactor, 1)))
	return f
}

func (p *faultPolicy) add(faults ...scenario.Fault) { p.s.Faults = append(p.s.Faults, faults...) }

// dense draws the seed's weights and then the faults, some alone and some in bursts. It reports
// whether there are any. A cluster that never serves shows no bug, so outages have a budget.
func (p *faultPolicy) dense() bool {
	kinds := scenario.KindsWhere(p.Kinds, func(k chaos.Kind) bool {
		return !k.SparesNodes() && (!k.ErasesDisk() || p.o.Kinds != nil)
	})
	var bag []string
	for _, kind := range kinds {
		bag = append(bag, slices.Repeat([]string{kind}, p.weight(chaos.KindOf(kind)))...)
	}
	// Light kinds fill a schedule that has no more room. Faults of one kind on one node wait for each
	// other, so it gets two kinds more.
	isLight := func(k chaos.Kind) bool { return !k.Lone() && !k.FailsReads && k.Class != chaos.Shifting }
	light := append(slices.Compact(scenario.KindsWhere(bag, isLight)), gen.Some(p.Rand, 2, scenario.KindsWhere(kinds, isLight))...)
	room := p.o.Length * 3 / 4
	for drawn := 0; drawn < p.count && len(bag) > 0; {
		at := p.Millis(time.Second, p.o.Length*9/10)
		for range gen.Pick(p, 1, 1, p.Between(2, 4)) {
			f := p.fault(gen.Pick(p, bag...), at)
			if p.outage(f) > room && len(light) == 0 {
				p.count = 0
				break
			}
			if p.outage(f) > room {
				f = p.fault(gen.Pick(p, light...), at)
			}
			room -= p.outage(f)
			p.add(p.withRestart(f)...)
			drawn++
			at += p.Scaled(time.Millisecond, time.Second)
		}
	}
	return len(p.s.Faults) > 0
}

// weight draws how often the seed has a kind.
func (p *faultPolicy) weight(k chaos.Kind) int {
	switch {
	case k.Class == chaos.Shifting: // one such fault, and no bound of time is judged in the whole run
		return gen.Pick(p, 0, 0, 0, 0, 0, 0, 0, 0, 2, 4)
	case k.Targets != chaos.OnlyAll && k.Away(): // most bugs need a leader to change
		return gen.Pick(p, 0, 0, 2, 4, 8)
	}
	return gen.Pick(p, 0, 0, 0, 1, 2, 4)
}

// outage estimates for how long a fault keeps the cluster from its work.
func (p *faultPolicy) outage(f scenario.Fault) time.Duration {
	switch lasts := p.s.Window(f, false); {
	case !chaos.Lone(f.Kind):
		return 0
	case f.Target == scenario.TargetAll || strings.Contains(f.Target, "+"):
		return lasts + raftElection
	case f.Target == scenario.TargetRaftLeader:
		return lasts/3 + raftElection
	case f.Target == scenario.TargetFollower:
		return lasts / 3
	default:
		return (lasts + raftElection) / 3
	}
}

// withRestart makes a node whose reads fail read its disk, which it mostly does when it starts.
func (p *faultPolicy) withRestart(f scenario.Fault) []scenario.Fault {
	if !chaos.KindOf(f.Kind).FailsReads || !slices.Contains(p.Kinds, chaos.Kill) {
		return []scenario.Fault{f}
	}
	f.Target = p.Node()
	restart := scenario.Fault{Kind: chaos.Kill, Target: f.Target, At: f.At, Overlap: true, Brief: true}
	restart.For = scenario.Fixed(p.Scaled(10*time.Millisecond, 200*time.Millisecond))
	return []scenario.Fault{f, restart}
}

// addToDense gives some dense schedules aimed groups, lost disks, or crashes at chosen calls.
func (p *faultPolicy) addToDense() {
	if p.OneIn(3) {
		p.scatter(10*time.Second, p.Death)
	}
	if p.o.Kinds == nil && p.OneIn(4) {
		p.diskLosses()
	}
	if p.o.Kinds == nil && p.OneIn(5) { // with more files that come and go
		p.s.Sim.CrashSites, p.s.Sim.SnapshotEntries, p.s.Thresholds.RaftSegmentBytes = true, gen.Pick[int64](p, 20, 50), 1<<10
		for at := firstGroup; at < p.o.Length*4/5; at += p.Millis(siteWithin, siteWithin+time.Second) {
			p.add(p.fault(chaos.DiskCrash, at))
		}
	}
	if p.count > 0 && p.OneIn(2) {
		p.scatter(5*time.Second, p.Transition)
	}
}

// scatter lays groups over the other faults, at most one for each stretch of the run.
func (p *faultPolicy) scatter(stretch time.Duration, next func() []scenario.Fault) {
	for range p.Between(1, max(1, int(p.o.Length/stretch))) {
		at, group := p.Millis(firstGroup, p.o.Length*4/5), next()
		for i := range group {
			group[i].Overlap, group[i].Optional = true, group[i].When != "" // the others may leave no such moment
		}
		// The run would wait for a fault that begins after its end.
		if !slices.ContainsFunc(group, func(f scenario.Fault) bool { return at+f.At.Fixed >= p.o.Length }) {
			p.Lay(at, group)
		}
	}
}

// deathsAlone kills leaders in moments that matter, with nothing else to hide what comes of it.
// Without syncs, a restarted follower may really lack records.
func (p *faultPolicy) deathsAlone() {
	if p.OneIn(2) {
		p.s.Flush = scenario.FlushNone
	}
	apart := 2 * (p.s.SessionTimeout + p.s.ElectionInterval)
	for at := firstGroup; at < p.o.Length*9/10; at += p.Millis(apart, 2*apart) {
		p.Lay(at, p.Death())
	}
}

// oneByOne takes one node away at a time, until its session has expired. The bounds of failover
// and of waiting writes are judged only where no second fault comes between.
func (p *faultPolicy) oneByOne() {
	kinds := scenario.KindsWhere(p.Kinds, func(k chaos.Kind) bool { return slices.Contains(chaos.Simple(), k.Name) })
	for at := firstGroup; at < p.o.Length && len(kinds) > 0; {
		f := scenario.Fault{Kind: gen.Pick(p, kinds...), Target: p.Node(), At: scenario.Fixed(at)}
		f.For = scenario.Fixed(p.s.SessionTimeout + raftElection + p.Millis(0, 2*time.Second))
		p.add(f)
		at += p.s.Window(f, true) + p.Millis(time.Second, 2*time.Second)
	}
}

func (p *faultPolicy) lateGroup() []scenario.Fault {
	if p.OneIn(2) {
		return p.LateChain()
	}
	return p.WithLateMessages(p.Transition())
}

// requestFaults adds some to two thirds of the busy seeds with coordinators, and to one in eight of
// the other busy ones. Kinds that were asked for come in every seed.
func (p *faultPolicy) requestFaults(isBusy bool) {
	kinds := scenario.KindsWhere(p.Kinds, func(k chaos.Kind) bool { return k.Class == chaos.Intercepting })
	isDrawn := p.OneIn(8)
	if len(p.s.Workloads.Coordinators()) > 0 {
		isDrawn = !p.OneIn(3)
	}
	isWanted := p.o.Kinds != nil || (isBusy && isDrawn)
	if !isWanted || len(kinds) == 0 {
		return
	}
	for range p.Between(1, max(1, int(p.o.Length/(4*time.Second)))) {
		f := p.fault(gen.Pick(p, kinds...), p.Millis(firstGroup, p.o.Length*4/5))
		// Other requests need a change in a group, a new producer, or a coordinator that works.
		isSteady := f.Request == history.RequestProduce || f.Request == history.RequestFetch
		f.Optional = p.o.Request == "" && !isSteady
		p.add(f)
	}
}

// diskLosses has nodes lose their disks, one at a time and after there is something to lose. Half
// of the losses are followed by a kill while the empty node copies its logs.
func (p *faultPolicy) diskLosses() {
	begin, end := p.o.Length/6, p.o.Length*4/5
	losses := p.Between(1, 1+int(p.o.Length/DefaultLength)) // an empty node needs time to get something to lose
	// An outage does most harm if a dead node's session outlasts an election. With flush: none, a
	// replica that was killed is not eligible, and all records might be excused.
	if (p.OneIn(3) || p.s.SessionTimeout >= raftElection) && p.s.Flush != scenario.FlushNone {
		p.lossAmidOutage(p.Millis(begin, end))
		losses--
	}
	for range losses {
		f := p.fault(chaos.DiskLoss, p.Millis(begin, end))
		p.add(f)
		if back := f.At.Fixed + f.For.Fixed + p.s.Sim.StartTime; p.OneIn(2) && back < end {
			p.add(p.fault(chaos.Kill, back+p.Scaled(time.Millisecond, 500*time.Millisecond)))
		}
	}
}

// lossAmidOutage has a node lose its disk while all others are down, paused or cut off. They come
// back first, so the controller may keep the empty node as the last member of an ISR.
func (p *faultPolicy) lossAmidOutage(at time.Duration) {
	add := func(kind string, node int, at, lasts time.Duration) {
		f := p.fault(kind, at)
		f.Target, f.For, f.Brief = scenario.NodesTarget([]int32{int32(node + 1)}), scenario.Fixed(lasts), true
		p.add(f)
	}
	kinds := withoutTearing(p.s, []string{chaos.Kill, chaos.Kill, chaos.Kill, chaos.Kill, chaos.PowerLoss, chaos.Stop, chaos.Pause, chaos.Partition})
	nodes, away := p.Perm(p.s.Nodes), p.Scaled(50*time.Millisecond, raftElection+p.s.SessionTimeout)
	// Faults of one node wait for each other, so others would pull these apart.
	p.s.Faults = slices.DeleteFunc(p.s.Faults, func(f scenario.Fault) bool {
		return chaos.Lone(f.Kind) && f.At.Fixed < at+away+raftElection && at < f.At.Fixed+f.For.Fixed+raftElection
	})
	add(chaos.DiskLoss, nodes[0], at, away+raftElection+p.Millis(0, 2*p.s.SessionTimeout))
	for i, node := range nodes[1:] {
		// The first one follows the loss, which would wait while it hits the only healthy replica.
		from := at + p.Scaled(time.Millisecond, p.s.SessionTimeout/2)
		if i > 0 && p.OneIn(2) {
			from = max(time.Second, at-p.Millis(0, 2*p.s.SessionTimeout))
		}
		add(gen.Pick(p, kinds...), node, from, max(at-from, 0)+away)
	}
}

// fewLosses keeps the excuses for lost records narrow. A changed clock makes them cover the whole
// run, so it does not come with such losses.
func (p *faultPolicy) fewLosses() {
	mayKill := p.count > 0 && !p.o.Aimed && slices.Contains(p.Kinds, chaos.Kill)
	losses := 0
	for i, f := range p.s.Faults {
		if p.s.Flush == scenario.FlushNone && chaos.KindOf(f.Kind).LosesUnsynced {
			losses++
			if losses > mostLosses && mayKill {
				p.s.Faults[i].Kind = chaos.Kill
			}
		}
	}
	if losses > 0 || len(scenario.KindsWhere(p.s.FaultKinds(), chaos.Kind.ErasesDisk)) > 0 {
		p.s.Faults = slices.DeleteFunc(p.s.Faults, func(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Shifting) })
	}
}
