package outside

import (
	"context"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/servers"
	"soak/workloads/connect"
)

// WatchNew is Watch for a topic that the run is still to create. Some servers create any topic that
// they are asked about, with their own number of partitions. So it names the topic only once a
// broker lists it.
func WatchNew(ctx context.Context, polls *sync.WaitGroup, open Open, brokers []connect.Broker, topic string, sink servers.Sink) {
	polls.Go(func() {
		awaitListed(ctx, open, brokers, topic)
		Watch(ctx, polls, open, brokers, topic, sink)
	})
}

func awaitListed(ctx context.Context, open Open, brokers []connect.Broker, topic string) {
	var addrs []string
	for _, b := range brokers {
		addrs = append(addrs, b.Address)
	}
	client, err := open(kgo.SeedBrokers(addrs...), kgo.DisableClientMetrics(), kgo.RequestRetries(0))
	if err != nil {
		return // Watch meets the same, and reports it
	}
	defer client.Close()
	for turn := 0; ; turn++ {
		resp, err := metadata(ctx, client.SeedBrokers()[turn%len(addrs)], request.MetadataOfAll())
		listed := err == nil && request.TopicMetadata(resp, topic) != nil
		// Asking all the same is better than never seeing a topic that no list has.
		overdue := time.Duration(turn)*pollEvery > listedWithin
		if listed || overdue || concurrent.Sleep(ctx, pollEvery) != nil {
			return
		}
	}
}

// listedWithin is the least time for which a topic is looked for in the list of all.
const listedWithin = time.Minute

// BehindGateway is a sink for the watching of a gateway. Whatever brokers it names, they are the
// gateway.
func BehindGateway(sink servers.Sink) servers.Sink { return gatewaySink{sink} }

type gatewaySink struct{ servers.Sink }

func (s gatewaySink) Event(e history.Event) {
	if p, is := e.Body.(*history.PartitionSeen); is {
		only := []int32{history.GatewayNode}
		e.Body = &history.PartitionSeen{
			Topic: p.Topic, Partition: p.Partition, Leader: min(p.Leader, history.GatewayNode), LeaderEpoch: p.LeaderEpoch, ISR: only, Replicas: only,
		}
	}
	s.Sink.Event(e)
}
