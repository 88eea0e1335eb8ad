package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/single"
	"soak/internal/tap"
)

const (
	createWithin = time.Minute
	createAgain  = 20 * time.Millisecond
	ownReplicas  = 3
)

// CreateTopic creates a topic in a cluster that Soak has started, with three replicas if there are
// so many nodes. It returns once every node names its leaders.
func CreateTopic(ctx context.Context, bootstrap []string, name string, partitions int) error {
	if partitions < 1 || partitions > 256 {
		return fmt.Errorf("%d partitions: want 1 to 256", partitions)
	}
	client, err := kgo.NewClient(tap.FranzDialer(nil), kgo.SeedBrokers(bootstrap...), kgo.ClientID("soak-cluster"), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, createWithin)
	defer cancel()
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: name, NumPartitions: int32(partitions), ReplicationFactor: int16(min(ownReplicas, len(bootstrap)))}}
	if err := single.Err(client.Request(ctx, req)); err != nil {
		return err
	}
	// The reference broker would move the leaders a little later, under the user's clients. If this
	// fails, it still does, and the wait below covers that.
	elect := kmsg.NewPtrElectLeadersRequest()
	elect.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name}}
	for p := range int32(partitions) {
		elect.Topics[0].Partitions = append(elect.Topics[0].Partitions, p)
	}
	_, _ = elect.RequestWith(ctx, client)
	for _, b := range client.SeedBrokers() {
		for err := led(ctx, b, name); err != nil; err = led(ctx, b, name) {
			select {
			case <-ctx.Done():
				return fmt.Errorf("waiting for its leaders: %w", err)
			case <-time.After(createAgain):
			}
		}
	}
	return nil
}

// led says why a broker does not name the preferred leader of each partition, nil if it does.
func led(ctx context.Context, b *kgo.Broker, topic string) error {
	resp, err := single.Metadata(topic).RequestWith(ctx, b)
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) == 0 {
		return errors.New("a node does not know it")
	}
	for _, p := range resp.Topics[0].Partitions {
		if len(p.Replicas) == 0 || p.Leader != p.Replicas[0] {
			return fmt.Errorf("partition %d is not led by its first replica", p.Partition)
		}
	}
	return nil
}
