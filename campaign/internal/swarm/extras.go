package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/workloads/gen"
)

// tiers gives a third of the seeds tiered topics, in a run that ends at a time.
func (d *drawer) tiers(r *gen.Rand, end time.Duration) {
	first := d.s.Topics[0]
	isLight := first.Partitions <= 6 && first.Retention == 0 // each uploads its own segments
	if !r.OneIn(3) || !d.Offers.Tiered || !isLight {
		return
	}
	d.s = d.s.WithTieredTopics().WithTieredReaders()
	if r.OneIn(2) && d.showsRetention(end) {
		d.addSized(r)
	}
}

const (
	// sizedKeeps is how long the load takes to fill the retention of the topic sized. That is over
	// before the first fault, and is several segments.
	sizedKeeps = 10 * time.Second
	// sizedWatched is how long the load must go on from the first fault that deposes a leader.
	// tiered-logs demands that a log start rises then, and all nodes may have to start first.
	sizedWatched = 50 * time.Second
)

// showsRetention reports whether an early deletion by size would show in a run that ends at a time.
// The checker knows the size of small records too roughly.
func (d *drawer) showsRetention(end time.Duration) bool {
	return d.s.Workloads.Produce.ValueBytes >= 256 && slices.ContainsFunc(d.s.Faults, func(f scenario.Fault) bool {
		return chaos.KindOf(f.Kind).Away() && !f.Optional && f.When == "" && f.At.Fixed+sizedWatched <= end
	})
}

// addSized adds a tiered topic with retention by size. Its segments stay local too, so a new leader
// finds them twice (KAFKA-20732).
func (d *drawer) addSized(r *gen.Rand) {
	first := d.s.Topics[0]
	t := scenario.Topic{
		Name: "sized", Partitions: int32(r.Between(3, 6)), Replication: first.Replication, MinInsyncReplicas: first.MinInsyncReplicas,
		More: map[string]string{"remote.storage.enable": "true", "segment.ms": "3000"},
	}
	busy := int64(t.Partitions)
	for _, other := range d.s.Topics {
		if other.Idle == 0 {
			busy += int64(other.Partitions)
		}
	}
	load := d.s.Workloads.Produce
	t.RetentionBytes = int64(load.Rate) * int64(load.ValueBytes) * int64(sizedKeeps/time.Second) / busy
	d.s.Topics = append(d.s.Topics, t)
}

// fillsTwoDirectories reports whether each node surely has replicas in both, and others beside it.
func (d *drawer) fillsTwoDirectories() bool {
	first := d.s.Topics[0]
	return !d.s.Small() && int(first.Partitions)*int(first.Replication) >= 3*d.s.Nodes
}
