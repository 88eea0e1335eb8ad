package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/servers"
	"soak/workloads/gen"
)

// loseDisks kills nodes and takes all that raft does not need. A node that is down loses it too.
func (s *sim) loseDisks(f *fault) {
	for _, n := range s.targets(f) {
		switch {
		case n.alive():
			s.kill(n)
		case n.stopping:
			s.endStop(n, "killed", -1)
		}
		f.hold(n)
		if files, bytes := n.fs.Erase("/data", servers.Config{}.Kept(n.id)); bytes > 0 {
			s.prove(f, fmt.Sprintf("n%d: lost its disk: %d bytes in %d files are gone", n.id, bytes, files), bytes)
		}
	}
}

// saltDiskLoss is far from the numbered salts, so that these can grow.
const saltDiskLoss uint64 = 0x6469736b // "disk"

const saltOutage uint64 = 0x6f7574616765 // "outage"

// diskLosses has nodes of one in four busy seeds lose their disks, one node at a time and after
// there is something to lose. Half of the losses are followed by the death of a leader while the
// empty node copies its logs. A random stream of its own keeps the other faults as they are.
func (d *draw) diskLosses(seed uint64) {
	r := &draw{Rand: gen.NewRand(mix(seed, saltDiskLoss)), o: d.o, s: d.s}
	if len(d.s.Faults) == 0 || !r.one(4) {
		return
	}
	begin, end := d.o.Length/6, d.o.Length*4/5
	losses := r.in(1, 1+int(d.o.Length/DefaultLength)) // an empty node needs time to get something to lose
	// An outage does most harm if a dead node's session outlasts an election. With flush: none, a
	// replica that was killed is not eligible, and all records might be excused.
	outage := &draw{Rand: gen.NewRand(mix(seed, saltOutage)), o: d.o, s: d.s}
	if (outage.one(3) || d.s.SessionTimeout >= raftElection) && d.s.Flush != scenario.FlushNone {
		d.lossAmidOutage(outage, begin+outage.part(end-begin))
		losses--
	}
	for range losses {
		f := r.fault(chaos.DiskLoss, begin+r.part(end-begin))
		if t, _ := scenario.ParseTarget(f.Target); len(t.Nodes) > 1 {
			f.Target = fmt.Sprintf("n%d", t.Nodes[0])
		}
		d.s.Faults = append(d.s.Faults, f)
		if back := f.At.Fixed + f.For.Fixed + d.s.Sim.StartTime; r.one(2) && back < end {
			d.s.Faults = append(d.s.Faults, r.fault(chaos.Kill, back+r.scaled(time.Millisecond, 500*time.Millisecond)))
		}
	}
	slices.SortStableFunc(d.s.Faults, func(a, b scenario.Fault) int { return cmp.Compare(a.At.Fixed, b.At.Fixed) })
}

// lossAmidOutage has a node lose its disk while all others are down, paused or cut off. They come
// back first, so the controller may keep the empty node as the last member of an ISR.
func (d *draw) lossAmidOutage(r *draw, at time.Duration) {
	add := func(kind string, node int, at, lasts time.Duration) {
		f := r.fault(kind, at)
		f.Target, f.For, f.Brief = fmt.Sprintf("n%d", node+1), scenario.Fixed(lasts), true
		d.s.Faults = append(d.s.Faults, f)
	}
	kinds := []string{chaos.Kill, chaos.Kill, chaos.Kill, chaos.Kill, chaos.PowerLoss, chaos.Stop, chaos.Pause, chaos.Partition}
	nodes, away := r.Perm(d.s.Nodes), r.scaled(50*time.Millisecond, raftElection+d.s.SessionTimeout)
	// Faults of one node wait for each other, so others would pull these apart.
	d.s.Faults = slices.DeleteFunc(d.s.Faults, func(f scenario.Fault) bool {
		return chaos.Lone(f.Kind) && f.At.Fixed < at+away+raftElection && at < f.At.Fixed+f.For.Fixed+raftElection
	})
	add(chaos.DiskLoss, nodes[0], at, away+raftElection+r.part(2*d.s.SessionTimeout))
	for i, node := range nodes[1:] {
		// The first one follows the loss, which would wait while it hits the only healthy replica.
		from := at + r.scaled(time.Millisecond, d.s.SessionTimeout/2)
		if i > 0 && r.one(2) {
			from = max(time.Second, at-r.part(2*d.s.SessionTimeout))
		}
		add(pick(r, kinds...), node, from, max(at-from, 0)+away)
	}
}
