// Package kafkaadmin has the faults that need Kafka's admin requests: it raises feature levels, and
// confirms that a log directory has failed. Package run calls it for a server with a profile. It
// must not judge, and must not be given an attached cluster.
//
//	evidence, err := kafkaadmin.NewRaiser(brokers).Inject(ctx, spec)
package kafkaadmin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/workloads/connect"
)

const (
	askTime    = 10 * time.Second // a broker on a busy machine may take seconds
	retryPause = 250 * time.Millisecond
)

// Brokers is the way to a cluster.
type Brokers struct {
	Open func(...kgo.Opt) (*kgo.Client, error)
	All  []connect.Broker
}

// ask sends a request once, on a connection of its own.
func ask[R kmsg.Response](ctx context.Context, b Brokers, id int32, req kmsg.Request) (resp R, err error) {
	i := slices.IndexFunc(b.All, func(b connect.Broker) bool { return b.ID == id })
	if i < 0 {
		return resp, fmt.Errorf("there is no broker n%d", id)
	}
	client, err := b.Open(kgo.SeedBrokers(b.All[i].Address), kgo.DisableClientMetrics(), kgo.RequestRetries(0))
	if err != nil {
		return resp, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	got, err := client.SeedBrokers()[0].Request(ctx, req)
	if err != nil {
		return resp, fmt.Errorf("%s to n%d: %w", kmsg.NameForKey(req.Key()), id, err)
	}
	return got.(R), nil
}
