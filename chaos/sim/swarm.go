package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/gen"
)

// SwarmOptions limit what Draw draws. Zero values leave everything to the seed.
type SwarmOptions struct {
	Length time.Duration // of the safety phase: load under faults; 0: the seed draws it
	Nodes  int           // size of the cluster
	Kinds  []string      // kinds of fault to draw from; nil: all that the simulator knows
	Retain bool          // every seed has topics with retention, not one in five
	Many   bool          // every seed of three nodes has hundreds of partitions, not one in 15
	Aimed  bool          // every seed only kills leaders in moments that matter, and leaves its records to the kernel

	// Solo gives every seed one fault at a time on a quiet machine, not one in ten.
	Solo bool

	// Workloads are those that every seed has, by name, if the simulator draws them at all.
	Workloads []string
	// Every seed has consumer groups, transactions, or transactions with a pipeline; not only some.
	Groups, Transactions, Pipeline bool
	// Recreate gives every seed topics that are deleted and created again with records.
	Recreate bool
	// OlderProtocol gives every seed transactions whose epoch does not rise with each.
	OlderProtocol bool
	// Request is the only type that faults of requests hit; "": any that the load sends.
	Request history.Request
}

// DefaultLength is the longest that a seed draws for its faults.
const DefaultLength = 60 * time.Second

// usualLength is what most seeds draw. A seed's cost grows with its length and its load, and its
// chance to show a bug mostly with its faults.
const usualLength = 20 * time.Second

// swarmKinds are the kinds that a seed draws from, in a fixed order. How often each is drawn, if at
// all, is the seed's own.
func swarmKinds() []string {
	known := slices.DeleteFunc(chaos.Kinds(), func(k chaos.Kind) bool { return k.Turn == 0 })
	slices.SortFunc(known, func(a, b chaos.Kind) int { return a.Turn - b.Turn })
	names := make([]string, len(known))
	for i, k := range known {
		names[i] = k.Name
	}
	return names
}

// Draw returns the scenario that a seed draws at random (swarm testing, Groce et al., ISSTA 2012).
// The seed decides which kinds of fault there are and how often, the load, the size and the
// time-outs of the cluster, and the noise of its machine. So rare combinations occur that a mix of
// all kinds would hide. The schedule is explicit: with any faults removed it is still a scenario.
//
// A run has two parts. First, for Length, faults come and overlap. Then, in half of the seeds, a
// core of nodes is healed and must serve while the others stay broken. At last everything is
// healed, and the cluster must become healthy under load, within the bounds of the run loop's
// recover phase.
//
// Faults wait for each other (scenario.Sim.Patient), and the first part lasts until all have come.
//
// The schedule stays within what the broker guarantees. Any number of nodes may lose power, and
// their disks may refuse every call. Only disk-loss takes synced data, from one node at a time.
func Draw(seed uint64, o SwarmOptions) *scenario.Scenario {
	d := &draw{Rand: gen.NewRand(mix(seed, saltSwarm)), o: o}
	d.tempo(&draw{Rand: gen.NewRand(mix(seed, saltTempo))})
	var ofRequests []string // that were asked for; nil: the seed decides
	if d.o.Kinds == nil {
		d.o.Kinds = swarmKinds()
	} else {
		intercepts := func(kind string) bool { return chaos.Does(kind, chaos.Intercepting, chaos.Holding) }
		ofRequests = slices.DeleteFunc(requestKinds(), func(kind string) bool { return !slices.Contains(o.Kinds, kind) })
		d.o.Kinds = slices.DeleteFunc(slices.Clone(o.Kinds), intercepts)
	}
	d.s = &scenario.Scenario{
		Name:        fmt.Sprintf("swarm-%d", seed),
		Description: fmt.Sprintf("drawn from seed %d", seed),
		Nodes:       pick(d, 3, 3, 3, 5, 3, 3, 3, 3), // five cost three times as much
		Optional:    true,
	}
	if o.Nodes != 0 {
		d.s.Nodes = o.Nodes
	}
	d.s.ElectionInterval = time.Duration(pick(d, 1, 1, 1, 2, 2, 2, 4)) * time.Second / 2
	if d.o.Length >= DefaultLength {
		d.s.ElectionInterval *= 2
	}
	d.s.SessionTimeout = max(500*time.Millisecond, pick(d, d.s.ElectionInterval/2, d.s.ElectionInterval/2, d.s.ElectionInterval*3/2))
	d.load()
	d.machine()
	// This has a random stream of its own: nothing else that a seed draws depends on it, so that
	// stored seeds keep their meaning.
	d.s.Sim.SnapshotEntries = pick(&draw{Rand: gen.NewRand(mix(seed, saltSnapshot))}, int64(0), 20, 50, 50, 200, 500)
	if !o.Aimed && !d.solo {
		d.schedule()
	}
	d.liveness()
	d.flush(gen.NewRand(mix(seed, saltFlush)))
	d.idempotence()
	d.retention(&draw{Rand: gen.NewRand(mix(seed, saltRetention))})
	d.idle(&draw{Rand: gen.NewRand(mix(seed, saltIdle))})
	d.rarePaths(seed)
	d.staleEpochs()
	if !d.solo {
		d.aimed(&draw{Rand: gen.NewRand(mix(seed, saltAimed))})
	}
	if o.Kinds == nil && !o.Aimed && d.count > 0 {
		d.diskLosses(seed)
		d.crashSites(seed)
	}
	load := d.drawing(seed)
	d.coordinated(&draw{Rand: gen.NewRand(mix(seed, saltCoordinated))}, load)
	if !o.Aimed {
		d.requestFaults(&draw{Rand: gen.NewRand(mix(seed, saltRequests))}, ofRequests)
	}
	d.transitions(seed)
	d.lateMessages(seed, o.Kinds)
	if d.solo {
		d.oneByOne(&draw{Rand: gen.NewRand(mix(seed, saltSolo)), o: d.o, s: d.s})
	}
	d.moreClients(seed, load)
	d.fit(&draw{Rand: gen.NewRand(mix(seed, saltFit))})
	return d.s
}

// draw is a seed on its way to a scenario.
type draw struct {
	*gen.Rand
	o SwarmOptions
	s *scenario.Scenario

	count int           // of faults, before those that are added to the schedule
	calm  time.Duration // of load after the faults
	solo  bool          // its faults come one by one
	many  bool          // it has hundreds of partitions, if it has three nodes
}

// pick draws one of a few; what stands twice is drawn twice as often.
func pick[T any](d *draw, from ...T) T { return gen.Pick(d.Rand, from...) }

// in draws a number within low..high.
func (d *draw) in(low, high int) int { return d.Between(low, high) }

// one is true once in n.
func (d *draw) one(n int) bool { return d.OneIn(n) }

// scaled draws a duration between low and high, small ones as likely as large ones by their order of magnitude.
func (d *draw) scaled(low, high time.Duration) time.Duration {
	doublings := 0
	for low<<doublings < high {
		doublings++
	}
	base := low << d.Intn(max(doublings, 1))
	return min(high, base+time.Duration(d.Intn(1000))*base/1000).Truncate(time.Microsecond)
}

func (d *draw) load() {
	for i, name := range []string{"orders", "payments"}[:d.in(1, 2)] {
		t := scenario.Topic{Name: name, Partitions: int32(d.in(1, 4)), Replication: int16(d.s.Nodes), MinInsyncReplicas: 2}
		switch {
		case i == 1 && d.one(4):
			t.MinInsyncReplicas = 1
		case d.s.Nodes == 5 && d.one(3):
			t.MinInsyncReplicas = 3
		}
		d.s.Topics = append(d.s.Topics, t)
	}
	// One of the three is large at most: their product is what a seed costs.
	requests, batch, bytes := pick(d, 10, 10, 20), pick(d, 1, 1, 2, 3), pick(d, 64, 64, 128)
	switch d.Intn(8) {
	case 0:
		requests, batch = 60, 1
	case 1:
		requests, batch = 10, 10
	case 2:
		requests, bytes = 10, pick(d, 512, 4096/batch)
	}
	w := &d.s.Workloads
	w.Produce = scenario.Produce{Rate: requests * batch, Producers: d.in(1, 4), Batch: batch, ValueBytes: bytes}
	if !d.one(3) {
		w.Metadata = scenario.Metadata{Rate: pick(d, 2, 2, 4, 4, 10), Clients: d.in(2, 6), Names: d.in(1, 4)}
	}
	if !d.one(3) {
		w.Autocreate = scenario.Autocreate{PerMinute: pick(d, 15, 20, 40)}
	}
}

func (d *draw) machine() {
	m := scenario.DefaultSim
	m.LatencyMax = pick(d, 200*time.Microsecond, 400*time.Microsecond, 2*time.Millisecond, 10*time.Millisecond, 30*time.Millisecond)
	noisy := d.one(2) && !d.solo // such a machine is never quiet, and the bounds of recovery are wider
	if noisy && d.one(2) {
		m.SpikePPM, m.SpikeMax = int64(pick(d, 1000, 10_000, 50_000)), d.scaled(5*time.Millisecond, min(500*time.Millisecond, d.s.SessionTimeout/3))
	}
	share := func(most int) int64 {
		if !noisy || d.one(2) {
			return 0
		}
		return int64(d.in(100, most))
	}
	m.DropPPM, m.DuplicatePPM, m.ReorderPPM, m.ResetPPM = share(20_000), share(50_000), share(50_000), share(5_000)
	m.SyncMax = pick(d, 400*time.Microsecond, 900*time.Microsecond, 5*time.Millisecond, 20*time.Millisecond)
	m.StartTime = pick(d, 5*time.Millisecond, 40*time.Millisecond, 400*time.Millisecond)
	// A read ends with its segment, so segments of one batch each would make catching up take a round trip for each batch.
	p := d.s.Workloads.Produce
	if segment := pick(d, 0, 4<<10, 4<<10, 16<<10); segment > 0 {
		m.SegmentBytes = int64(max(segment, 8*p.Batch*(p.ValueBytes+64)))
		m.SyncMax = min(m.SyncMax, 5*time.Millisecond) // each round trip waits for the follower's disk
	}
	if noisy && d.one(4) {
		m.SlowNode, m.SlowFactor = int32(d.in(1, d.s.Nodes)), int64(pick(d, 3, 10))
		m.SyncMax = min(m.SyncMax, 5*time.Millisecond) // or it could not keep up with the load at all
		if m.SegmentBytes > 0 {                        // each new segment takes several syncs
			m.SyncMax = min(m.SyncMax, 900*time.Microsecond)
		}
	}
	m.ClockPPM = int64(pick(d, 0, 0, 100))
	m.Readers = d.in(0, 3)
	m.Wire = d.one(8) && !d.many
	m.PowerSeed = d.Uint64()
	m.Patient = true
	d.s.Sim = m
}

// schedule draws the seed's weights and then the faults, some alone and some in bursts.
func (d *draw) schedule() {
	var bag []string
	for _, kind := range d.o.Kinds {
		for range d.weight(kind) {
			bag = append(bag, kind)
		}
	}
	if len(bag) == 0 {
		return
	}
	begin, end := time.Second, d.o.Length*9/10
	at, room, light := begin, d.o.Length*3/4, d.lightKinds(bag)
	for len(d.s.Faults) < d.count {
		burst := 1
		if d.one(3) {
			burst = d.in(2, 4)
			at = begin + d.part(end-begin)
		}
		for range burst {
			if burst == 1 {
				at = begin + d.part(end-begin)
			}
			f := d.fault(bag[d.Intn(len(bag))], at)
			if d.outage(f) > room {
				if len(light) == 0 {
					d.count = 0
					break
				}
				f = d.fault(pick(d, light...), at)
			}
			room -= d.outage(f)
			d.s.Faults = append(d.s.Faults, f)
			at += d.scaled(time.Millisecond, time.Second)
		}
	}
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
}

// weight draws how often the seed has a kind.
func (d *draw) weight(kind string) int {
	switch k := chaos.KindOf(kind); {
	case k.Class == chaos.Shifting: // one such fault, and no bound of time is judged in the whole run
		return pick(d, 0, 0, 0, 0, 0, 0, 0, 0, 2, 4)
	case k.Targets != chaos.OnlyAll && k.Away(): // most bugs need a leader to change
		return pick(d, 0, 0, 2, 4, 8)
	}
	return pick(d, 0, 0, 0, 1, 2, 4)
}

// flush leaves the records of a fifth of the seeds to the kernel. In these, one node loses power at
// a time: if all did, nothing would be guaranteed, and the run would show nothing. A random stream
// of its own keeps the other seeds as they are.
func (d *draw) flush(r *gen.Rand) {
	if r.Intn(5) != 0 {
		return
	}
	d.s.Flush = scenario.FlushNone
	for i := range d.s.Faults {
		f := &d.s.Faults[i]
		if chaos.KindOf(f.Kind).LosesUnsynced && (f.Target == scenario.TargetAll || strings.Contains(f.Target, "+")) {
			f.Target = fmt.Sprintf("n%d", 1+r.Intn(d.s.Nodes))
		}
	}
}

// idempotence draws whether producers are idempotent, and for how long. It comes last: what was drawn before does not depend on it.
func (d *draw) idempotence() {
	if d.Intn(5) < 3 {
		p := &d.s.Workloads.Produce
		p.Idempotent, p.Lifetime = true, pick(d, 0, time.Second, 3*time.Second, 3*time.Second, 10*time.Second)
	}
}

// staleEpochs has the seed's consumers ask new leaders for old epochs. Their number stays the same.
func (d *draw) staleEpochs() {
	if n := d.s.Sim.Readers; n > 0 {
		d.s.Workloads.Consume = scenario.Consume{Readers: n, StaleEpochs: true}
	}
}

// retention gives a fifth of the seeds topics that delete records by age, by size or by both. Times
// and segments are so small that much is deleted. A random stream of its own keeps the other seeds
// as they are.
func (d *draw) retention(r *draw) {
	if !r.one(5) && !d.o.Retain {
		return
	}
	p := d.s.Workloads.Produce
	batch := int64(p.Batch * (p.ValueBytes + 64))
	segment := max(pick(r, int64(1<<10), 4<<10, 16<<10), 16*batch)
	only := -1 // the topic that alone has it
	if len(d.s.Topics) > 1 && r.one(2) {
		only = r.Intn(len(d.s.Topics))
	}
	for i := range d.s.Topics {
		if only >= 0 && i != only {
			continue
		}
		t := &d.s.Topics[i]
		t.SegmentBytes = segment
		how := r.Intn(3)
		if how != 0 {
			t.Retention = r.scaled(2*time.Second, 12*time.Second).Truncate(time.Millisecond)
		}
		if how != 1 {
			t.RetentionBytes = pick(r, 1, segment, 3*segment, 3*segment, 8*segment)
		}
	}
	d.s.RetentionCheck = pick(r, 200*time.Millisecond, time.Second, time.Second, 5*time.Second)
	// Each segment that comes or goes takes its syncs, behind which writes wait.
	d.s.Sim.SyncMax = min(d.s.Sim.SyncMax, 2*time.Millisecond)
}

// aimed adds deaths of leaders in moments that matter (see scenario.Aim): to half of the seeds without
// faults, one after the other, and to a third of the others, at any time. In the former nothing else
// hides what they bring out, and more of them leave their records to the kernel: a restarted follower
// may then really lack some. A random stream of its own keeps the other faults as they are.
func (d *draw) aimed(r *draw) {
	begin, end := 2*time.Second, d.o.Length*9/10
	aim := func(at time.Duration) []scenario.Fault { return d.s.Aim(r.Rand, d.o.Kinds, at) }
	switch alone := len(d.s.Faults) == 0; {
	case alone && (r.one(2) || d.o.Aimed):
		if r.one(2) || d.o.Aimed {
			d.s.Flush = scenario.FlushNone
		}
		apart := 2 * (d.s.SessionTimeout + d.s.ElectionInterval)
		for at := begin; at < end; at += apart + r.part(apart) {
			d.s.Faults = append(d.s.Faults, aim(at)...)
		}
	case !alone && r.one(3):
		for range r.in(1, max(1, int(d.o.Length/(10*time.Second)))) {
			for _, f := range aim(begin + r.part(end-begin)) {
				f.Overlap, f.Optional = true, f.When != "" // the others may leave no such moment
				d.s.Faults = append(d.s.Faults, f)
			}
		}
	}
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
}

// part draws a time below length, in whole milliseconds.
func (d *draw) part(length time.Duration) time.Duration {
	return time.Duration(d.Intn(int(max(length/time.Millisecond, 1)))) * time.Millisecond
}

func (d *draw) fault(kind string, at time.Duration) scenario.Fault {
	f := scenario.Fault{Kind: kind, Target: d.target(kind), At: scenario.Fixed(at), Overlap: true, Brief: !d.one(6) || !chaos.Lone(kind)}
	k := chaos.KindOf(kind)
	if k.TakesClients() {
		f.Clients = d.one(3)
	}
	low, high := cmp.Or(k.Low, 10*time.Millisecond), cmp.Or(k.High, 6*time.Second)
	if !d.one(6) { // or the faults of a short run would leave no time to recover
		high = min(high, 1200*time.Millisecond)
	}
	f.For = scenario.Fixed(d.scaled(low, max(low, min(high, d.o.Length/4))))
	for _, p := range k.Fields {
		d.parameter(&f, p)
	}
	if k.Class == chaos.Cycling && k.Needs.Any(chaos.KillSignal) { // it kills more than once
		f.For = scenario.Fixed(f.Every * time.Duration(d.in(2, 8)))
	}
	return f
}

// parameter draws the value of a field.
func (d *draw) parameter(f *scenario.Fault, p chaos.Field) {
	sign := 1
	if p.Signs != nil {
		sign = pick(d, p.Signs...)
	}
	switch p.Name {
	case "way":
		f.Way = pick(d, chaos.WayIn, chaos.WayOut)
	case "every":
		if p.High > 0 { // else the seeds do without it
			f.Every = d.scaled(p.Low, p.High)
		}
	case "by":
		f.By = time.Duration(sign) * d.scaled(p.Low, p.High)
	case "jitter":
		f.Jitter = pick(d, 0, f.By/4, f.By)
	case "ppm":
		f.PPM = int64(sign * pick(d, p.Some...))
		if f.Kind == chaos.Loss { // a second has few packets, and one must be lost
			f.PPM = max(f.PPM, 100_000)
		}
	case "factor":
		usual, most := d.s.Sim.TurnMax, slowestTurn
		if chaos.Does(f.Kind, chaos.Straining) {
			usual, most = d.s.Sim.SyncMax, slowestSync
		}
		f.Factor = d.factor(usual, most)
	case "files":
		if p.Optional { // a simulated power loss takes from all files
			break
		}
		f.Files = pick(d, chaos.FilesSegment, chaos.FilesRaft, chaos.FilesNode)
		if f.Files == chaos.FilesRaft && d.s.Sim.SnapshotEntries > 0 && f.At.Fixed/time.Millisecond%2 == 0 {
			f.Files = chaos.FilesSnapshot
		}
	}
}

// Bounds of slowness. A call that has begun is not cut short when the fault is healed: after a sync
// that takes a minute, the cluster would not become healthy in time.
const (
	slowestSync = 500 * time.Millisecond
	slowestTurn = 50 * time.Millisecond
)

// factor draws how many times longer something takes.
func (d *draw) factor(usual, most time.Duration) int64 {
	usual *= time.Duration(max(d.s.Sim.SlowFactor, 1))
	return max(2, min(int64(pick(d, 5, 50, 500)), int64(most/usual)))
}

func (d *draw) target(kind string) string {
	group := d.group(2)
	switch chaos.KindOf(kind).Targets {
	case chaos.OnlyAll:
		return scenario.TargetAll
	case chaos.Clients:
		return d.client()
	case chaos.UsuallyAll:
		return pick(d, scenario.TargetAll, scenario.TargetAll, group)
	case chaos.Pair:
		return group
	}
	if chaos.KindOf(kind).HarderOnAll && d.one(4) {
		return scenario.TargetAll
	}
	topic := d.s.Topics[d.Intn(len(d.s.Topics))]
	leader := fmt.Sprintf("leader(%s-%d)", topic.Name, d.Intn(int(topic.Partitions)))
	one := fmt.Sprintf("n%d", d.in(1, d.s.Nodes))
	return pick(d, scenario.TargetRaftLeader, scenario.TargetRaftLeader, scenario.TargetFollower, leader, leader, one, one, group)
}

// liveness draws, for half of the seeds, a core that must serve while the others stay broken.
func (d *draw) liveness() {
	if d.one(2) {
		return
	}
	size := d.in(d.s.Nodes/2+1, d.s.Nodes-1)
	t, err := scenario.ParseTarget(d.group(size))
	if err != nil {
		panic(fmt.Sprintf("sim: a drawn core is no target: %v", err))
	}
	d.s.Liveness = scenario.Liveness{Core: t.Nodes, Others: pick(d, chaos.Kill, chaos.Kill, chaos.Partition, chaos.Pause)}
}

// idle adds partitions that rest most of the time to half of the seeds, and to one in 15 so many
// that hundreds change their leader at once.
func (d *draw) idle(r *draw) {
	t := scenario.Topic{Name: "archive", Partitions: int32(r.in(2, 12)), Replication: int16(d.s.Nodes), MinInsyncReplicas: 2}
	t.Idle = r.scaled(2*time.Second, 10*time.Second).Truncate(time.Millisecond)
	if (d.many || d.o.Many) && d.s.Nodes == 3 {
		t.Partitions, t.Idle = 240, 20*time.Second
	} else if r.one(2) {
		return
	}
	d.s.Topics = append(d.s.Topics, t)
}

// client draws a client, or all of them.
func (d *draw) client() string {
	w := d.s.Workloads
	who := []string{gen.AllClients, fmt.Sprintf("%s-%d", gen.ProducerClient, d.in(1, w.Produce.Producers))}
	if w.Metadata.Rate > 0 {
		who = append(who, fmt.Sprintf("%s-%d", gen.MetadataClient, d.in(1, w.Metadata.Clients)))
	}
	if w.Autocreate.PerMinute > 0 {
		who = append(who, gen.AutocreateClient)
	}
	if d.s.Sim.Readers > 0 {
		who = append(who, fmt.Sprintf("%s-%d", gen.ConsumerClient, d.in(1, d.s.Sim.Readers)))
	}
	return pick(d, who...)
}

// group draws so many nodes.
func (d *draw) group(size int) string {
	ids := make([]int32, d.s.Nodes)
	for i := range ids {
		ids[i] = int32(i + 1)
	}
	for len(ids) > size {
		i := d.Intn(len(ids))
		ids = slices.Delete(ids, i, i+1)
	}
	return scenario.NodesTarget(ids)
}
