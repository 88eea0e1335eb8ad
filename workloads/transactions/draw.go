package transactions

import (
	"slices"
	"time"

	"soak/workloads/gen"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

func drawSimulated(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	c := script.Config{
		Producers: r.Between(1, 3), Partitions: int32(r.Between(2, 3)), AtOnce: r.OneIn(3), Batch: r.Between(1, 3), ValueBytes: 128,
		Pause: gen.Pick(r, 100*time.Millisecond, 200*time.Millisecond), Aborts: gen.Pick(r, 30, 50), Compression: []script.Codec{"none"},
		Timeout: gen.Pick(r, 4*time.Second, 10*time.Second), DeliveryTimeout: gen.Pick(r, 2*time.Second, 5*time.Second),
		FenceEvery: gen.Pick(r, 0, 4*time.Second, 12*time.Second), AbandonEvery: gen.Pick(r, 0, 15*time.Second), Readers: 1,
	}
	c.Writes = r.Between(2, int(c.Partitions))
	// No checker knows whether a pipeline has skipped what retention has deleted.
	if r.OneIn(3) && !sketch.Retention || slices.Contains(sketch.Wanted, workload.Groups) {
		c.Pipeline = 2
	}
	return &settings{c}
}

func drawReal(r *gen.Rand, sketch workload.Sketch) workload.Settings {
	c := script.Config{
		Producers: gen.Pick(r, 3, 5, 12), Partitions: int32(r.Between(3, 8)), Writes: r.Between(2, 3), AtOnce: r.OneIn(2),
		Batch: r.Between(1, 3), ValueBytes: 128,
		Pause: gen.Pick(r, 50*time.Millisecond, 150*time.Millisecond), Aborts: gen.Pick(r, 30, 50),
		Timeout: 10 * time.Second, DeliveryTimeout: gen.Pick(r, 3*time.Second, 5*time.Second),
		FenceEvery: gen.Pick(r, 0, 6*time.Second, 12*time.Second), AbandonEvery: gen.Pick(r, 0, 30*time.Second), Readers: 1,
	}
	if sketch.LateMessages && r.OneIn(2) { // transactions time out while their producers still wait
		c.Timeout, c.DeliveryTimeout = 3*time.Second, 8*time.Second
	}
	if r.OneIn(2) && slices.Contains(sketch.Offered, workload.Groups) && !sketch.Retention {
		c.Pipeline = 2
	}
	return &settings{c}
}
