package sim

import (
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// Salts of the streams below. They are text, so that none of the numbered ones can equal them.
const (
	saltThresholds = 0x7468726573686f6c // "threshol"
	saltReplicas   = 0x7265706c69636173 // "replicas"
)

// slowestDrawnSync is the longest sync of a drawn machine, on its slow node.
const slowestDrawnSync = 50 * time.Millisecond

// rarePaths makes thresholds small, and gives topics fewer replicas than there are nodes. Random
// streams of their own keep all else as it is.
func (d *draw) rarePaths(seed uint64) {
	d.thresholds(&draw{Rand: gen.NewRand(mix(seed, saltThresholds))})
	d.fewerReplicas(&draw{Rand: gen.NewRand(mix(seed, saltReplicas))})
}

// thresholds makes each of them small in about half of the seeds. The machine has those of
// snapshots and segments.
func (d *draw) thresholds(r *draw) {
	p, t := d.s.Workloads.Produce, &d.s.Thresholds
	batch := int64(p.Batch * (p.ValueBytes + 64))
	t.TrailingEntries = pick(r, int64(0), 0, 1, 3)
	t.RaftSegmentBytes = pick(r, int64(0), 0, 2<<10, 16<<10)
	t.CacheBytes = pick(r, 0, 0, 1, 4*batch)
	t.QueuedBytes = pick(r, 0, 0, 0, 16*batch)
	// A follower catches up only if a round trip brings much more than the load has added meanwhile.
	roundTrip := 2*d.s.Sim.LatencyMax + slowestDrawnSync
	added := int64(p.Rate*(p.ValueBytes+64)) * roundTrip.Microseconds() / 1e6
	if batches := pick(r, int64(0), 0, 2, 8); batches > 0 {
		t.FetchBytes = batches*batch + 4*added
	}
}

// fewerReplicas has some nodes hold no replica of a partition, in a quarter of the seeds of three
// nodes and in most of the larger ones. Seeds that are aimed at a bug keep a replica on every node.
func (d *draw) fewerReplicas(r *draw) {
	if large := d.s.Nodes > 3; r.one(4) == large || d.o.Aimed {
		return
	}
	busy := slices.DeleteFunc(slices.Clone(d.s.Topics), func(t scenario.Topic) bool { return t.Idle > 0 })
	first := r.Intn(len(busy))
	for i := range busy { // they come before the idle one
		if i != first && r.one(2) {
			continue
		}
		replicas := min(d.s.Nodes-1, pick(r, 1, 2, 2, 3, 3, 3, 3, 4))
		if i == 0 && replicas < 3 && d.s.Flush == scenario.FlushNone {
			continue // so few soon lose unsynced records, and one topic must be left to judge
		}
		t := &d.s.Topics[i]
		t.Replication = int16(replicas)
		t.MinInsyncReplicas = min(t.MinInsyncReplicas, t.Replication)
		if t.Replication == 2 && r.one(2) {
			t.MinInsyncReplicas = 1 // it takes writes while one replica is away
		}
	}
}
