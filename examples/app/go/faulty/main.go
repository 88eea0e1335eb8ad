// Command faulty turns each order into an invoice. It loses orders in a crash: the client commits
// their offsets every five seconds, whether or not the invoices are written.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("SOAK_BOOTSTRAP"), ",")...),
		kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"), kgo.DefaultProduceTopic("invoices"),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for {
		for _, order := range client.PollFetches(ctx).Records() {
			invoice := kgo.StringRecord(fmt.Sprintf(`{"order":%s}`, order.Value))
			client.Produce(ctx, invoice, nil)
		}
	}
}
