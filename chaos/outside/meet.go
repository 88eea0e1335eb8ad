package outside

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/workloads/connect"
)

// meetTime is how long nodes that have started may take to know each other. Kafka's take seconds.
const meetTime = time.Minute

// Meet waits until each broker lists all others to clients. Nodes that never do are clusters of
// their own, which may serve clients without any error. It leaves those that do not answer to
// others.
func Meet(ctx context.Context, open Open, brokers []connect.Broker) error {
	return meet(ctx, open, brokers, meetTime)
}

func meet(ctx context.Context, open Open, brokers []connect.Broker, within time.Duration) error {
	wait, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	unknown := make([][]string, len(brokers))
	var all sync.WaitGroup
	for i, b := range brokers {
		all.Go(func() { unknown[i] = notListed(wait, open, b, brokers) })
	}
	all.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	var who []string
	for i, b := range brokers {
		if len(unknown[i]) > 0 {
			who = append(who, fmt.Sprintf("n%d does not know %s", b.ID, strings.Join(unknown[i], " and ")))
		}
	}
	if who == nil {
		return nil
	}
	return &chaos.ProfileError{Err: fmt.Errorf("the nodes are not one cluster after %v: %s; the likely cause is how the profile names a node's peers", within, strings.Join(who, ", "))}
}

// notListed asks a broker until it has listed each of the others once, or ctx ends, and returns
// those that are left. One that a broker has known counts, as a busy machine may be late with its
// next sign of life.
func notListed(ctx context.Context, open Open, b connect.Broker, brokers []connect.Broker) (names []string) {
	client, err := open(kgo.SeedBrokers(b.Address), kgo.DisableClientMetrics(), kgo.RequestRetries(0))
	if err != nil {
		return nil
	}
	defer client.Close()
	left := slices.DeleteFunc(slices.Clone(brokers), func(o connect.Broker) bool { return o.ID == b.ID })
	answered := false
	for {
		if resp, err := ask(ctx, client); err == nil {
			answered = true
			left = slices.DeleteFunc(left, func(o connect.Broker) bool {
				return slices.ContainsFunc(resp.Brokers, func(l kmsg.MetadataResponseBroker) bool { return l.NodeID == o.ID })
			})
		}
		if len(left) == 0 {
			return nil
		}
		select {
		case <-time.After(pollEvery):
			continue
		case <-ctx.Done():
		}
		for _, o := range left {
			if answered {
				names = append(names, fmt.Sprintf("n%d", o.ID))
			}
		}
		return names
	}
}
