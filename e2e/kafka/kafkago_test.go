package kafka_test

import (
	"context"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

// docs/scenarios.md explains kafka-go's stalls by this: a record waits behind a whole queue of
// another partition's backlog, and so for as many commits.
func TestAReadersPartitionsShareOneQueue(t *testing.T) {
	if !*series {
		t.Skip("it is for make coordinators")
	}
	const queue = 100 // kafka-go's default
	c := start(t, cluster.Options{Version: *version, Brokers: 1, Topics: []cluster.Topic{{Name: "orders", Partitions: 2}}})
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(c.Addrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	write := func(partition int32, count int) {
		var records []*kgo.Record
		for range count {
			records = append(records, &kgo.Record{Topic: "orders", Partition: partition, Value: []byte("x")})
		}
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	write(0, 10*queue)
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: c.Addrs(), GroupID: "g", Topic: "orders", MaxWait: time.Second})
	defer reader.Close()
	// The Reader has no event for a full queue.
	for poll := time.Tick(10 * time.Millisecond); reader.Stats().QueueLength < queue; <-poll {
		if ctx.Err() != nil {
			t.Fatal("the backlog never filled the queue")
		}
	}
	write(1, 1)
	for commits := 0; ; commits++ {
		m, err := reader.ReadMessage(ctx) // commits each record
		if err != nil {
			t.Fatal(err)
		}
		if m.Partition == 1 {
			if t.Logf("the other partition waited for %d commits", commits); commits < queue {
				t.Errorf("want %d at least", queue)
			}
			return
		}
	}
}
