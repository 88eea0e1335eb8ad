package groups

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/client"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/workload"
)

// askWithin bounds one attempt of a request outside the members. After it, the client looks for the
// coordinator anew.
const askWithin = 3 * time.Second

// observer fetches a group's offsets, as a monitor of lag does. Its line records the answers.
type observer struct {
	group  *group
	client *kgo.Client
	cut    func()

	mu      sync.Mutex
	highest client.Offsets
}

func newObserver(g *group, final bool) (*observer, error) {
	name := g.Flavour + "-observer"
	if final {
		name = g.Flavour + "-final"
	}
	line := g.site.Line(name)
	line.Final = final
	franz, err := line.Client(kgo.RequestTimeoutOverhead(askWithin), g.byName)
	if err != nil {
		return nil, err
	}
	return &observer{group: g, client: franz, cut: line.Cut, highest: client.Offsets{}}, nil
}

func (o *observer) close() {
	o.cut()
	o.client.Close()
}

// watch fetches until ctx ends.
func (o *observer) watch(ctx context.Context) {
	for workload.Sleep(ctx, script.ObserveEvery) {
		o.fetch(ctx)
	}
}

// fetch reports whether each partition was answered without an error.
func (o *observer) fetch(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*askWithin)
	defer cancel()
	got, whole := groupinfo.Committed(ctx, o.client, o.group.name, o.group.Topics...)
	o.mu.Lock()
	defer o.mu.Unlock()
	for p, offset := range got {
		o.highest.Raise(p, offset)
	}
	return whole
}

// behind lists the partitions whose end the group was never seen to commit. A later step back does
// not count: Kafka accepts lower commits, and no new record would move the offset again.
func (o *observer) behind(ends []history.PartitionOffset, starts client.Offsets) []history.PartitionOffset {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.highest.Behind(ends, starts)
}
