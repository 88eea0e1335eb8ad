package offsets

import (
	"context"
	"time"

	"soak/workloads/workload"
)

// Entries of a busy reader's request. The most keeps the queue of 30 readers within 100 MB or so of
// a broker's heap.
const (
	firstEntries = 100
	mostEntries  = 5000
)

// keepBusy fetches the group's offsets again and again where it commits, until ctx ends.
func (g *group) keepBusy(ctx context.Context, b *brokers) {
	for entries := firstEntries; ctx.Err() == nil; {
		node, began := g.coordinator.Load(), time.Now()
		if node == nobody {
			workload.Sleep(ctx, backoff)
		} else if _, err := b.node(node).Request(ctx, newBusyFetch(g.name, entries)); err != nil {
			workload.Sleep(ctx, backoff)
		} else {
			entries = resized(entries, time.Since(began), g.Queue)
		}
	}
}

// resized is the size of a reader's next request, so that its answer takes about as long as wanted.
// A fixed size would be no load on a fast machine, and stall the commits on a slow one. It grows
// slowly, as quick answers may be errors.
func resized(entries int, took, wanted time.Duration) int {
	factor := min(max(float64(wanted)/float64(max(took, 1)), 0.5), 1.25)
	return min(int(float64(entries)*factor)+1, mostEntries)
}
