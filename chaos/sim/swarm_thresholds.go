package sim

import (
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// slowestDrawnSync is the longest sync of a drawn machine, on its slow node.
const slowestDrawnSync = 50 * time.Millisecond

// thresholds makes each of them small in about half of the seeds. The machine has those of
// snapshots and segments.
func (d *draw) thresholds(r *gen.Rand) {
	p, t := d.s.Workloads.Produce, &d.s.Thresholds
	batch := int64(p.Batch * (p.ValueBytes + 64))
	t.TrailingEntries = gen.Pick(r, int64(0), 0, 1, 3)
	t.RaftSegmentBytes = gen.Pick(r, int64(0), 0, 2<<10, 16<<10)
	t.CacheBytes = gen.Pick(r, 0, 0, 1, 4*batch)
	t.QueuedBytes = gen.Pick(r, 0, 0, 0, 16*batch)
	// A follower catches up only if a round trip brings much more than the load has added meanwhile.
	roundTrip := 2*d.s.Sim.LatencyMax + slowestDrawnSync
	added := int64(p.Rate*(p.ValueBytes+64)) * roundTrip.Microseconds() / 1e6
	if batches := gen.Pick(r, int64(0), 0, 2, 8); batches > 0 {
		t.FetchBytes = batches*batch + 4*added
	}
}

// fewerReplicas has some nodes hold no replica of a partition, in a quarter of the seeds of three
// nodes and in most of the larger ones. Seeds that are aimed at a bug keep a replica on every node.
func (d *draw) fewerReplicas(r *gen.Rand) {
	if large := d.s.Nodes > 3; r.OneIn(4) == large || d.o.Aimed {
		return
	}
	busy := slices.DeleteFunc(slices.Clone(d.s.Topics), func(t scenario.Topic) bool { return t.Idle > 0 })
	first := r.Intn(len(busy))
	for i := range busy { // they come before the idle one
		if i != first && r.OneIn(2) {
			continue
		}
		replicas := min(d.s.Nodes-1, gen.Pick(r, 1, 2, 2, 3, 3, 3, 3, 4))
		if i == 0 && replicas < 3 && d.s.Flush == scenario.FlushNone {
			continue // so few soon lose unsynced records, and one topic must be left to judge
		}
		t := &d.s.Topics[i]
		t.Replication = int16(replicas)
		t.MinInsyncReplicas = min(t.MinInsyncReplicas, t.Replication)
		if t.Replication == 2 && r.OneIn(2) {
			t.MinInsyncReplicas = 1 // it takes writes while one replica is away
		}
	}
}
