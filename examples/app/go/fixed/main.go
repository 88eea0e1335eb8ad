// Command fixed turns each order into an invoice, at least once. The client commits the offsets of
// a poll only after the next one has begun, and by then the invoices are written.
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
		kgo.ProducerLinger(0),
	)
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for {
		for _, order := range client.PollFetches(ctx).Records() {
			invoice := kgo.StringRecord(fmt.Sprintf(`{"order":%s}`, order.Value))
			if err := client.ProduceSync(ctx, invoice).FirstErr(); err != nil {
				log.Fatalf("the invoice was not written: %v", err)
			}
		}
	}
}
