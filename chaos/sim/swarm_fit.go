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
)

const (
	saltTempo = 0x74656d706f // "tempo"
	saltSolo  = 0x736f6c6f   // "solo"
	saltFit   = 0x666974     // "fit"
)

// leastIntervals is what coverage demands of every run.
const leastIntervals = 10

// tempo draws how many faults come in how much time. Some bugs show only after a long time without
// faults, or after a recovery that nothing disturbs: a few seeds are calm at the end, or long.
func (d *draw) tempo(r *draw) {
	d.count = pick(r, 0, 24, 32, 32, 36, 36, 40, 40, 44)
	d.solo = r.one(10) && d.o.Kinds == nil && !d.o.Aimed || d.o.Solo
	if d.many = r.one(15); d.many {
		d.count = min(d.count, 8) // each start opens all their logs
	}
	switch {
	case d.o.Length != 0:
		d.count = int(int64(d.count) * int64(min(d.o.Length, usualLength)) / int64(usualLength))
		d.count *= max(1, int(d.o.Length/DefaultLength))
	case d.many:
		d.o.Length = usualLength
	case r.one(16):
		d.o.Length = DefaultLength
	default:
		d.o.Length = usualLength
		d.calm = pick(r, 0, 0, 0, 0, 0, 0, 0, 25*time.Second)
	}
}

// oneByOne takes one node away at a time, until its session has expired. The bounds of failover
// and of waiting writes are judged only where no second fault comes between.
func (d *draw) oneByOne(r *draw) {
	kinds := slices.DeleteFunc(slices.Clone(d.o.Kinds), func(kind string) bool {
		return !slices.Contains(chaos.Simple(), kind) || d.s.OlderTransactions() && scenario.Fault{Kind: kind}.Delays()
	})
	for at := 2 * time.Second; at < d.o.Length && len(kinds) > 0; {
		f := scenario.Fault{Kind: pick(r, kinds...), Target: fmt.Sprintf("n%d", r.in(1, d.s.Nodes)), At: scenario.Fixed(at)}
		f.For = scenario.Fixed(d.s.SessionTimeout + raftElection + r.part(2*time.Second))
		d.s.Faults = append(d.s.Faults, f)
		at += d.s.Window(f, true) + time.Second + r.part(time.Second)
	}
}

// raftElection is about how long raft is without a leader when it has lost one.
const raftElection = 1500 * time.Millisecond

// outage estimates for how long a fault keeps the cluster from its work. A schedule has room for
// only so much of that: a cluster that never serves shows no bug.
func (d *draw) outage(f scenario.Fault) time.Duration {
	if !chaos.Lone(f.Kind) {
		return 0
	}
	lasts := d.s.Window(f, false)
	switch {
	case f.Target == scenario.TargetAll || strings.Contains(f.Target, "+"):
		return lasts + raftElection
	case f.Target == scenario.TargetRaftLeader:
		return lasts/3 + raftElection
	case f.Target == scenario.TargetFollower:
		return lasts / 3
	}
	return (lasts + raftElection) / 3
}

// lightKinds fill a schedule that has no more room for outages. They are those of the bag that take
// no node away, and two more: faults of one kind on one node wait for each other.
func (d *draw) lightKinds(bag []string) []string {
	heavy := func(kind string) bool {
		return chaos.Lone(kind) || kind == chaos.ReadError || chaos.Does(kind, chaos.Shifting)
	}
	all := slices.DeleteFunc(slices.Clone(d.o.Kinds), heavy)
	if len(all) == 0 {
		return nil
	}
	return append(slices.Compact(slices.DeleteFunc(slices.Clone(bag), heavy)), pick(d, all...), pick(d, all...))
}

// fit completes a scenario, so that each of its faults can be confirmed and its run be judged.
func (d *draw) fit(r *draw) {
	s := d.s
	d.fewLosses()
	for i := range len(s.Faults) {
		switch f := &s.Faults[i]; {
		case f.OfRequests():
			f.Optional = d.o.Request == "" && !steady(f.Request)
		case f.Kind == chaos.ReadError && slices.Contains(d.o.Kinds, chaos.Kill):
			// A node reads its disk only when it starts, or when a reader is behind its cache.
			f.Target = fmt.Sprintf("n%d", r.in(1, s.Nodes))
			restart := scenario.Fault{Kind: chaos.Kill, Target: f.Target, At: f.At, Overlap: true, Brief: true}
			restart.For = scenario.Fixed(r.scaled(10*time.Millisecond, 200*time.Millisecond))
			s.Faults = append(s.Faults, restart)
		}
	}
	slices.SortStableFunc(s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })

	// Intervals count only while raft has a leader. So the longer faults keep a cluster down, the
	// longer its load goes on after them.
	healthy := d.o.Length
	if len(s.Faults) > 0 {
		healthy = d.o.Length/2 + d.calm
	}
	s.Intervals = max(leastIntervals, int(healthy/s.ElectionInterval))
	s.Minimums.Intervals = s.Intervals
}

// mostLosses is how many faults of a dense schedule may take unsynced records. With more, the last
// in-sync replica of every partition is soon hit, and no record is guaranteed any more.
const mostLosses = 2

// fewLosses keeps the excuses for lost records narrow. A changed clock makes them cover the whole
// run, so it does not come with such losses.
func (d *draw) fewLosses() {
	s, losses := d.s, 0
	for i := range s.Faults {
		f := &s.Faults[i]
		if s.Flush != scenario.FlushNone || !chaos.KindOf(f.Kind).LosesUnsynced {
			continue
		}
		if losses++; losses > mostLosses && d.count > 0 && !d.o.Aimed && slices.Contains(d.o.Kinds, chaos.Kill) {
			f.Kind = chaos.Kill
		}
	}
	if losses > 0 || slices.Contains(s.FaultKinds(), chaos.DiskLoss) {
		s.Faults = slices.DeleteFunc(s.Faults, func(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Shifting) })
	}
}

// steady reports whether the load sends such a request all the time. Others need a change in
// a group, a new producer, or a coordinator that works.
func steady(r history.Request) bool {
	return r == history.RequestProduce || r == history.RequestFetch
}
