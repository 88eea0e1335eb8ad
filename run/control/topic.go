package control

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/request"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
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
	client, err := kgo.NewClient(tap.FranzDialer(roster.Only(bootstrap...)), kgo.SeedBrokers(bootstrap...), kgo.ClientID("soak-cluster"), kgo.DisableClientMetrics())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, createWithin)
	defer cancel()
	topic := request.NewTopic(name, int32(partitions), int16(min(ownReplicas, len(bootstrap))))
	if err := toController(ctx, client, request.CreateTopics(request.DefaultTimeoutMillis, topic)); err != nil {
		return err
	}
	// The reference broker would move the leaders a little later, under the user's clients. If this
	// fails, it still does, and the wait below covers that.
	var all []history.TopicPartition
	for p := range int32(partitions) {
		all = append(all, history.TopicPartition{Topic: name, Partition: p})
	}
	_ = toController(ctx, client, request.ElectLeaders(request.DefaultTimeoutMillis, all...))
	for _, b := range client.SeedBrokers() {
		for err := led(ctx, b, name); err != nil; err = led(ctx, b, name) {
			if concurrent.Sleep(ctx, createAgain) != nil {
				return fmt.Errorf("waiting for its leaders: %w", err)
			}
		}
	}
	return nil
}

// toController sends a request to the controller. If that advertises another address than Soak's
// own for it, each node is tried instead: only the cluster's owner can tell whose address that is.
func toController(ctx context.Context, client *kgo.Client, req kmsg.Request) error {
	err := request.Err(client.Request(ctx, req))
	if !errors.Is(err, roster.ErrOtherAddress) {
		return err
	}
	for _, node := range client.SeedBrokers() {
		resp, unsent := node.Request(ctx, req)
		err = request.Err(resp, unsent)
		if unsent == nil && !errors.Is(err, kerr.NotController) {
			break
		}
	}
	return err
}

// led says why a broker does not name the preferred leader of each partition, nil if it does.
func led(ctx context.Context, b *kgo.Broker, topic string) error {
	resp, err := request.Metadata(topic).RequestWith(ctx, b)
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
