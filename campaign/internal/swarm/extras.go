package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
)

// extras draws what takes an extra of the profile, into a schedule that ends at a time. It returns
// the new end. It takes as many numbers from r whatever is offered, so releases share their seeds.
func (d *drawer) extras(r dice, end time.Duration) time.Duration {
	tiered, fails := r.one(3), r.one(2) // only larger clusters bear that failure
	failure := scenario.Fault{Kind: chaos.LogDirFailure, Target: node(r.Intn(d.s.Nodes)), For: scenario.Fixed(d.noticed() + r.between(0, 8*time.Second))}
	failAt, raiseAt := r.Intn(100), r.Intn(100)
	if first := d.s.Topics[0]; tiered && d.Offers.Tiered && first.Partitions <= 6 && first.Retention == 0 { // each uploads its own segments
		d.s = d.s.WithTieredTopics().WithTieredReaders()
	}
	if fails && d.Offers.LogDirs && d.keepsTwoCopies() && d.fillsTwoDirectories() {
		end += d.insert(failure, failAt, end, failure.For.Fixed+startTime)
	}
	if d.planned.hasOldLevels {
		rise := scenario.Fault{Kind: chaos.RaiseFeatures, Target: scenario.TargetAll}
		end += d.insert(rise, raiseAt, end, d.s.Window(rise, false)+2*time.Second)
	}
	if own := d.stream("sized"); own.one(2) && d.s.Tiered() && d.showsRetention(end) {
		d.addSized(own)
	}
	return end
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
func (d *drawer) addSized(r dice) {
	first := d.s.Topics[0]
	t := scenario.Topic{
		Name: "sized", Partitions: int32(r.in(3, 6)), Replication: first.Replication, MinInsyncReplicas: first.MinInsyncReplicas,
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
	return !d.s.Small() && int(first.Partitions)*int(first.Replication) >= 3*d.s.Nodes && !slices.Contains(d.s.FaultKinds(), chaos.Reassign)
}

// insert puts a fault between two episodes, so that it meets a healthy cluster. place is a
// percentage of them. The later ones are put off by its length, which it returns.
func (d *drawer) insert(f scenario.Fault, place int, end, length time.Duration) time.Duration {
	var firsts []int
	for i, other := range d.s.Faults {
		if i > 0 && !other.Overlap {
			firsts = append(firsts, i)
		}
	}
	at := len(d.s.Faults)
	if f.At = scenario.Fixed(end); len(firsts) > 0 {
		at = firsts[place*len(firsts)/100]
		f.At = d.s.Faults[at].At
	}
	for i := range d.s.Faults[at:] {
		later := &d.s.Faults[at+i]
		later.At = scenario.Fixed(later.At.Fixed + length)
	}
	d.s.Faults = slices.Insert(d.s.Faults, at, f)
	return length
}
