package sim

import (
	"fmt"
	"time"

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
	// Pipeline gives every seed transactions that consume and produce.
	Pipeline bool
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
	d := &draw{Rand: gen.NewRand(mix(seed, saltSwarm)), seed: seed, o: o}
	d.tempo(gen.Stream(seed, "tempo"))
	d.s = &scenario.Scenario{
		Name:        fmt.Sprintf("swarm-%d", seed),
		Description: fmt.Sprintf("drawn from seed %d", seed),
		Nodes:       gen.Pick(d, 3, 3, 3, 5, 3, 3, 3, 3), // five cost three times as much
		Optional:    true,
	}
	if o.Nodes != 0 {
		d.s.Nodes = o.Nodes
	}
	d.s.ElectionInterval = time.Duration(gen.Pick(d, 1, 1, 1, 2, 2, 2, 4)) * time.Second / 2
	if d.o.Length >= DefaultLength {
		d.s.ElectionInterval *= 2
	}
	d.s.SessionTimeout = max(500*time.Millisecond, gen.Pick(d, d.s.ElectionInterval/2, d.s.ElectionInterval/2, d.s.ElectionInterval*3/2))
	d.load()
	d.machine()
	d.s.Sim.SnapshotEntries = gen.Pick[int64](d, 0, 20, 50, 50, 200, 500)
	if d.OneIn(5) || o.Aimed {
		d.s.Flush = scenario.FlushNone
	}
	d.retention(gen.Stream(seed, "retention"))
	d.idle(gen.Stream(seed, "idle"))
	d.thresholds(gen.Stream(seed, "thresholds"))
	d.fewerReplicas(gen.Stream(seed, "replicas"))
	d.coordinated(gen.Stream(seed, "coordinators"), d.drawing())
	d.faults(gen.Stream(seed, "faults"))
	d.moreClients(gen.Stream(seed, "clients"))
	return d.s
}

// draw is a seed on its way to a scenario.
type draw struct {
	*gen.Rand
	seed uint64
	o    SwarmOptions
	s    *scenario.Scenario

	count int           // of faults, before those that are added to the schedule
	calm  time.Duration // of load after the faults
	solo  bool          // its faults come one by one
	many  bool          // it has hundreds of partitions, if it has three nodes
}

func (d *draw) load() {
	for i, name := range []string{"orders", "payments"}[:d.Between(1, 2)] {
		t := scenario.Topic{Name: name, Partitions: int32(d.Between(1, 4)), Replication: int16(d.s.Nodes), MinInsyncReplicas: 2}
		switch {
		case i == 1 && d.OneIn(4):
			t.MinInsyncReplicas = 1
		case d.s.Nodes == 5 && d.OneIn(3):
			t.MinInsyncReplicas = 3
		}
		d.s.Topics = append(d.s.Topics, t)
	}
	// One of the three is large at most: their product is what a seed costs.
	requests, batch, bytes := gen.Pick(d, 10, 10, 20), gen.Pick(d, 1, 1, 2, 3), gen.Pick(d, 64, 64, 128)
	switch d.Intn(8) {
	case 0:
		requests, batch = 60, 1
	case 1:
		requests, batch = 10, 10
	case 2:
		requests, bytes = 10, gen.Pick(d, 512, 4096/batch)
	}
	w := &d.s.Workloads
	w.Produce = scenario.Produce{Rate: requests * batch, Producers: d.Between(1, 4), Batch: batch, ValueBytes: bytes}
	if d.Intn(5) < 3 {
		w.Produce.Idempotent = true
		w.Produce.Lifetime = gen.Pick(d, 0, time.Second, 3*time.Second, 3*time.Second, 10*time.Second)
	}
	if !d.OneIn(3) {
		w.Metadata = scenario.Metadata{Rate: gen.Pick(d, 2, 2, 4, 4, 10), Clients: d.Between(2, 6), Names: d.Between(1, 4)}
	}
	if !d.OneIn(3) {
		w.Autocreate = scenario.Autocreate{PerMinute: gen.Pick(d, 15, 20, 40)}
	}
}

func (d *draw) machine() {
	m := scenario.DefaultSim
	m.LatencyMax = gen.Pick(d, 200*time.Microsecond, 400*time.Microsecond, 2*time.Millisecond, 10*time.Millisecond, 30*time.Millisecond)
	noisy := d.OneIn(2) && !d.solo // such a machine is never quiet, and the bounds of recovery are wider
	if noisy && d.OneIn(2) {
		m.SpikePPM, m.SpikeMax = int64(gen.Pick(d, 1000, 10_000, 50_000)), d.Scaled(5*time.Millisecond, min(500*time.Millisecond, d.s.SessionTimeout/3))
	}
	share := func(most int) int64 {
		if !noisy || d.OneIn(2) {
			return 0
		}
		return int64(d.Between(100, most))
	}
	m.DropPPM, m.DuplicatePPM, m.ReorderPPM, m.ResetPPM = share(20_000), share(50_000), share(50_000), share(5_000)
	m.SyncMax = gen.Pick(d, 400*time.Microsecond, 900*time.Microsecond, 5*time.Millisecond, 20*time.Millisecond)
	m.StartTime = gen.Pick(d, 5*time.Millisecond, 40*time.Millisecond, 400*time.Millisecond)
	// A read ends with its segment, so segments of one batch each would make catching up take a round trip for each batch.
	p := d.s.Workloads.Produce
	if segment := gen.Pick(d, 0, 4<<10, 4<<10, 16<<10); segment > 0 {
		m.SegmentBytes = int64(max(segment, 8*p.Batch*(p.ValueBytes+64)))
		m.SyncMax = min(m.SyncMax, 5*time.Millisecond) // each round trip waits for the follower's disk
	}
	if noisy && d.OneIn(4) {
		m.SlowNode, m.SlowFactor = int32(d.Between(1, d.s.Nodes)), int64(gen.Pick(d, 3, 10))
		m.SyncMax = min(m.SyncMax, 5*time.Millisecond) // or it could not keep up with the load at all
		if m.SegmentBytes > 0 {                        // each new segment takes several syncs
			m.SyncMax = min(m.SyncMax, 900*time.Microsecond)
		}
	}
	m.ClockPPM = int64(gen.Pick(d, 0, 0, 100))
	m.Readers = d.Between(0, 3)
	d.s.Workloads.Consume = scenario.Consume{Readers: m.Readers, StaleEpochs: m.Readers > 0}
	m.Wire = d.OneIn(8) && !d.many
	m.PowerSeed = d.Uint64()
	m.Patient = true
	d.s.Sim = m
}

// retention gives a fifth of the seeds topics that delete records by age, by size or by both. Times
// and segments are so small that much is deleted.
func (d *draw) retention(r *gen.Rand) {
	if !r.OneIn(5) && !d.o.Retain {
		return
	}
	p := d.s.Workloads.Produce
	batch := int64(p.Batch * (p.ValueBytes + 64))
	segment := max(gen.Pick(r, int64(1<<10), 4<<10, 16<<10), 16*batch)
	only := -1 // the topic that alone has it
	if len(d.s.Topics) > 1 && r.OneIn(2) {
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
			t.Retention = r.Scaled(2*time.Second, 12*time.Second).Truncate(time.Millisecond)
		}
		if how != 1 {
			t.RetentionBytes = gen.Pick(r, 1, segment, 3*segment, 3*segment, 8*segment)
		}
	}
	d.s.RetentionCheck = gen.Pick(r, 200*time.Millisecond, time.Second, time.Second, 5*time.Second)
}

// idle adds partitions that rest most of the time to half of the seeds, and to one in 15 so many
// that hundreds change their leader at once.
func (d *draw) idle(r *gen.Rand) {
	t := scenario.Topic{Name: "archive", Partitions: int32(r.Between(2, 12)), Replication: int16(d.s.Nodes), MinInsyncReplicas: 2}
	t.Idle = r.Scaled(2*time.Second, 10*time.Second).Truncate(time.Millisecond)
	if (d.many || d.o.Many) && d.s.Nodes == 3 {
		t.Partitions, t.Idle = 240, 20*time.Second
	} else if r.OneIn(2) {
		return
	}
	d.s.Topics = append(d.s.Topics, t)
}

// tempo draws how many faults come in how much time. Some bugs show only after a long time without
// faults, or after a recovery that nothing disturbs: a few seeds are calm at the end, or long.
func (d *draw) tempo(r *gen.Rand) {
	d.count = gen.Pick(r, 0, 24, 32, 32, 36, 36, 40, 40, 44)
	d.solo = r.OneIn(10) && d.o.Kinds == nil && !d.o.Aimed || d.o.Solo
	if d.many = r.OneIn(15); d.many {
		d.count = min(d.count, 8) // each start opens all their logs
	}
	switch {
	case d.o.Length != 0:
		d.count = int(int64(d.count) * int64(min(d.o.Length, usualLength)) / int64(usualLength))
		d.count *= max(1, int(d.o.Length/DefaultLength))
	case d.many:
		d.o.Length = usualLength
	case r.OneIn(16):
		d.o.Length = DefaultLength
	default:
		d.o.Length = usualLength
		d.calm = gen.Pick(r, 0, 0, 0, 0, 0, 0, 0, 25*time.Second)
	}
}
