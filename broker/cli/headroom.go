package cli

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// A broker holds a few megabytes, and under load it passes hundreds a second on. At Go's default it
// would collect garbage every few milliseconds, and return memory that it needs again at once.
// So a busy broker lets more garbage gather. A quiet one does not: it stays small, and the live
// heap in its metrics, which a collection updates, stays fresh.
const (
	headroomEvery = 200 * time.Millisecond
	headroom      = 48 << 20 // bytes of garbage
	busyBytes     = 4 << 20  // allocated between two looks
	defaultGC     = 100      // percent
	smallestHeap  = 4 << 20  // Go takes a smaller one for this size
)

// gcPercent is the setting for a heap of live bytes, after so many were allocated.
func gcPercent(live, allocated uint64) int {
	if allocated < busyBytes {
		return defaultGC
	}
	return max(defaultGC, int(100*headroom/max(live, smallestHeap)))
}

// keepHeadroom adapts the collection of garbage to the load until ctx ends.
func keepHeadroom(ctx context.Context) {
	tick := time.NewTicker(headroomEvery)
	defer tick.Stop()
	defer debug.SetGCPercent(defaultGC)
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	percent, before := defaultGC, uint64(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		metrics.Read(samples)
		live, allocated := samples[0].Value.Uint64(), samples[1].Value.Uint64()
		if p := gcPercent(live, allocated-before); p != percent { // setting it stops the world
			percent = p
			debug.SetGCPercent(p)
		}
		before = allocated
	}
}
