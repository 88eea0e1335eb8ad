package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/internal/kafka/request"
)

const sharedAddressGap = "an address that brokers share"

// askSharedAddresses finds out whether brokers with one address may be behind a proxy. A proxy that
// reads the requests can serve all brokers at one address, and so can brokers without own disks.
func (l *looker) askSharedAddresses(ctx context.Context) {
	sharing := map[string][]int32{}
	for _, b := range l.c.brokers {
		sharing[b.Address] = append(sharing[b.Address], b.ID)
	}
	l.c.proxies = map[string]bool{}
	for address, ids := range sharing {
		if len(ids) < 2 || address == "" {
			continue
		}
		switch err := l.askForAllLeaders(ctx, ids); {
		case err == nil:
			l.c.proxies[address] = true
		case errors.Is(err, kerr.NotLeaderForPartition):
			// Only one of the brokers is reached there.
		case l.c.isOwnListener(address, ids):
			// Kafka's own settings name the address, and nothing has shown a proxy.
		default:
			l.c.proxies[address] = true
			l.gapOf(sharedAddressGap, err, seeTopics)
		}
	}
}

// askForAllLeaders asks for one partition of each broker. It uses a single request, as a TCP load
// balancer might send several to the right brokers by chance.
func (l *looker) askForAllLeaders(ctx context.Context, brokers []int32) error {
	partitions := l.c.onePartitionOfEach(brokers)
	if len(partitions) < 2 {
		return errors.New("too few of them lead a partition to show whether a proxy serves them all")
	}
	resp, err := l.ask(ctx, brokers[0], request.ListOffsets(request.Earliest, partitions...))
	if err != nil {
		return err
	}
	results := request.ReadListOffsets(resp)
	if len(results) != len(partitions) {
		return fmt.Errorf("ListOffsets has %d of %d partitions", len(results), len(partitions))
	}
	if slices.Contains(request.Codes(resp), kerr.NotLeaderForPartition.Code) {
		return kerr.NotLeaderForPartition
	}
	return request.Err(resp, nil)
}

// onePartitionOfEach leaves out the brokers that lead none.
func (c *cluster) onePartitionOfEach(brokers []int32) (led []history.TopicPartition) {
	var leaders []int32
	for i := range c.topics {
		for _, p := range c.topics[i].partitions {
			if slices.Contains(brokers, p.leader) && !slices.Contains(leaders, p.leader) {
				leaders = append(leaders, p.leader)
				led = append(led, c.topics[i].at(p.id))
			}
		}
	}
	return led
}

// isOwnListener reports whether one of the brokers advertises an address by its own settings.
func (c *cluster) isOwnListener(address string, brokers []int32) bool {
	return slices.ContainsFunc(brokers, func(id int32) bool {
		advertised := cmp.Or(c.defaults[id]["advertised.listeners"], c.defaults[id]["listeners"])
		return strings.Contains(advertised, "://"+address)
	})
}
