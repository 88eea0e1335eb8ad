package groups

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

const (
	observeEvery = 500 * time.Millisecond
	// askWithin bounds one attempt of a request outside the members. After it, the client looks for
	// the coordinator anew.
	askWithin = 3 * time.Second
)

// observer fetches a group's offsets, as a monitor of lag does. Its line records the answers.
type observer struct {
	group  *group
	client *kgo.Client
	cut    func()

	mu      sync.Mutex
	highest map[history.TopicPartition]int64
}

func newObserver(g *group, final bool) (*observer, error) {
	name := string(g.flavour) + "-observer"
	if final {
		name = string(g.flavour) + "-final"
	}
	line := g.site.Line(name)
	line.Final = final
	client, err := line.Client(kgo.RequestTimeoutOverhead(askWithin))
	if err != nil {
		return nil, err
	}
	return &observer{group: g, client: client, cut: line.Cut, highest: map[history.TopicPartition]int64{}}, nil
}

func (o *observer) close() {
	o.cut()
	o.client.Close()
}

// watch fetches until ctx ends.
func (o *observer) watch(ctx context.Context) {
	for sleep(ctx, observeEvery) {
		o.fetch(ctx)
	}
}

// fetch reports whether each partition was answered without an error.
func (o *observer) fetch(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*askWithin)
	defer cancel()
	asked := kmsg.NewOffsetFetchRequestGroup()
	asked.Group = o.group.name
	missing := 0
	for _, t := range o.group.env.Topics {
		topic := kmsg.OffsetFetchRequestGroupTopic{Topic: t.Name}
		for n := range t.Partitions {
			topic.Partitions = append(topic.Partitions, n)
		}
		asked.Topics, missing = append(asked.Topics, topic), missing+int(t.Partitions)
	}
	req := kmsg.NewPtrOffsetFetchRequest()
	req.Groups, req.RequireStable = []kmsg.OffsetFetchRequestGroup{asked}, true
	resp, err := req.RequestWith(ctx, o.client)
	if err != nil || len(resp.Groups) != 1 || resp.Groups[0].ErrorCode != 0 {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, t := range resp.Groups[0].Topics {
		for _, answer := range t.Partitions {
			if answer.ErrorCode != 0 {
				continue
			}
			missing--
			p := history.TopicPartition{Topic: t.Topic, Partition: answer.Partition}
			if old, ok := o.highest[p]; !ok || answer.Offset > old {
				o.highest[p] = answer.Offset
			}
		}
	}
	return missing == 0
}

// behind lists the partitions whose end the group was never seen to commit. A later step back does
// not count: Kafka accepts lower commits, and no new record would move the offset again.
func (o *observer) behind(ends []history.PartitionOffset) []history.PartitionOffset {
	o.mu.Lock()
	defer o.mu.Unlock()
	var list []history.PartitionOffset
	for _, end := range ends {
		offset, ok := o.highest[end.TopicPartition]
		if !ok {
			offset = -1
		}
		if max(offset, 0) < end.Offset {
			list = append(list, history.PartitionOffset{TopicPartition: end.TopicPartition, Offset: offset})
		}
	}
	return list
}
