package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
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
		if files, bytes := n.fs.Erase("/data", chaos.Config{}.Kept(n.id)); bytes > 0 {
			s.prove(f, fmt.Sprintf("n%d: lost its disk: %d bytes in %d files are gone", n.id, bytes, files), bytes)
		}
	}
}

// saltDiskLoss is far from the numbered salts, so that these can grow.
const saltDiskLoss uint64 = 0x6469736b // "disk"

// diskLosses has nodes of one in four busy seeds lose their disks, one node at a time and after
// there is something to lose. Half of the losses are followed by the death of a leader while the
// empty node copies its logs. A random stream of its own keeps the other faults as they are.
func (d *draw) diskLosses(seed uint64) {
	r := &draw{Rand: gen.NewRand(mix(seed, saltDiskLoss)), o: d.o, s: d.s}
	if len(d.s.Faults) == 0 || !r.one(4) {
		return
	}
	begin, end := d.o.Length/6, d.o.Length*4/5
	for range r.in(1, 1+int(d.o.Length/DefaultLength)) { // an empty node needs time to get something to lose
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
