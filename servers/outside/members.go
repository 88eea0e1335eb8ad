package outside

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/servers"
	"soak/workloads/connect"
)

const (
	membersEvery = 2 * time.Second
	// allTopicsEvery spares a large cluster, for which listing all topics is work.
	allTopicsEvery = 10 * time.Second
)

// Follow is Watch for a cluster whose owner may add or retire brokers meanwhile.
func Follow(ctx context.Context, polls *sync.WaitGroup, open Open, brokers []connect.Broker, topic string, sink servers.Sink) {
	m := &members{topic: topic, seen: servers.NewSightedTopic(topic, sink)}
	watch := func(b connect.Broker) {
		m.ids = append(m.ids, b.ID)
		polls.Go(func() { poll(ctx, open, b, topic, m.seen) })
	}
	for _, b := range brokers {
		watch(b)
	}
	polls.Go(func() {
		client, err := open(kgo.DisableClientMetrics(), kgo.RequestRetries(0))
		if err != nil {
			return // the polls meet the same, and report it
		}
		defer client.Close()
		for concurrent.Sleep(ctx, membersEvery) == nil {
			for _, b := range m.look(ctx, client, func(id int32) kmsg.Requestor { return client.Broker(int(id)) }) {
				watch(b)
			}
		}
	})
}

// members are the brokers that are polled.
type members struct {
	topic  string
	seen   *servers.SightedTopic
	ids    []int32
	listed time.Time // when all topics were last asked for
}

// look reports the brokers that were retired, and returns those that have joined.
func (m *members) look(ctx context.Context, cluster kmsg.Requestor, broker func(id int32) kmsg.Requestor) (joined []connect.Broker) {
	resp, err := metadata(ctx, cluster, request.Metadata(m.topic))
	if err != nil {
		return nil
	}
	for _, b := range resp.Brokers {
		if slices.Contains(m.ids, b.NodeID) {
			continue
		}
		// One that this machine cannot reach would pass for a disturbance.
		if _, err := metadata(ctx, broker(b.NodeID), request.Metadata(m.topic)); err == nil {
			address := request.BrokerAddress(b)
			joined = append(joined, connect.Broker{ID: b.NodeID, Advertised: address, Address: address})
		}
	}
	gone := slices.DeleteFunc(slices.Clone(m.ids), func(id int32) bool { return !m.seen.Missed(id) || needs(resp, id) })
	if len(gone) > 0 && time.Since(m.listed) >= allTopicsEvery {
		m.listed = time.Now()
		all, err := metadata(ctx, cluster, request.MetadataOfAll())
		for _, id := range gone {
			if err == nil && !needs(all, id) {
				m.seen.Retire(id)
			}
		}
	}
	return joined
}

// needs reports whether a cluster may still count on a broker. A response without replicas cannot
// show that it does not.
func needs(resp *kmsg.MetadataResponse, id int32) bool {
	shown := false
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if shown = true; len(p.Replicas) == 0 || slices.Contains(p.Replicas, id) {
				return true
			}
		}
	}
	return !shown || slices.Contains(request.BrokerIDs(resp), id)
}
