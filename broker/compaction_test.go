package broker

import (
	"context"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/testkit/longtest"
)

// runNodes runs a cluster until stop is called. The first node that ends calls cancel.
func runNodes(ctx context.Context, t *testing.T, cancel func(), nodes []Options) (stop func()) {
	ended := make(chan error, len(nodes))
	for _, o := range nodes {
		go func() {
			ended <- Run(ctx, o)
			cancel()
		}()
	}
	return func() {
		cancel()
		for range nodes {
			if err := <-ended; err != nil {
				t.Errorf("a broker ended with %v", err)
			}
		}
	}
}

// retry calls f until it succeeds.
func retry(ctx context.Context, t *testing.T, what string, f func() error) {
	t.Helper()
	for err := f(); err != nil; err = f() {
		if time.Sleep(50 * time.Millisecond); ctx.Err() != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
}

// reads compares the topic table, up to its record with the key "last", as franz-go gets it.
func reads(ctx context.Context, seed string, want []string) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(seed), kgo.ConsumeTopics("table"), kgo.MetadataMinAge(50*time.Millisecond))
	if err != nil {
		return err
	}
	defer client.Close()
	var got []string
	for last := false; !last && ctx.Err() == nil; {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			got, last = append(got, fmt.Sprintf("%d %s=%s %d", r.Offset, r.Key, r.Value, r.Timestamp.UnixMilli())), string(r.Key) == "last"
		})
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("read %q, want %q", got, want)
	}
	return nil
}

func TestClientsReadACompactedAndTrimmedTopic(t *testing.T) {
	longtest.Medium(t)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	peers := map[int32]string{1: freeAddress(t), 2: freeAddress(t), 3: freeAddress(t)}
	var nodes []Options
	for id := range peers {
		at := freeAddress(t)
		nodes = append(nodes, Options{ID: id, Data: t.TempDir(), Listen: at, Advertise: at, Peers: peers, RetentionCheck: 100 * time.Millisecond, Stdout: io.Discard})
	}
	defer runNodes(ctx, t, cancel, nodes)()
	seed := nodes[0].Listen
	connect := func(codec kgo.CompressionCodec) *kgo.Client {
		client, err := kgo.NewClient(kgo.SeedBrokers(seed), kgo.DefaultProduceTopic("table"), kgo.ProducerBatchCompression(codec),
			kgo.ManualFlushing(), kgo.MetadataMinAge(50*time.Millisecond))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		return client
	}
	admin := kadm.NewClient(connect(kgo.NoCompression()))
	configs := map[string]*string{
		"cleanup.policy": new("compact,delete"), "segment.ms": new("1"), "delete.retention.ms": new("0"), "min.cleanable.dirty.ratio": new("0"),
	}
	retry(ctx, t, "creating the topic", func() error {
		_, err := admin.CreateTopic(ctx, 1, 3, configs, "table")
		if topics, _ := admin.ListTopics(ctx, "table"); err != nil && topics.Has("table") {
			return nil // an attempt without an answer took effect
		}
		return err
	})

	// Each producer's first batch keeps two records in its middle, and its second one none.
	var want []string
	offset, value := int64(0), string(slices.Repeat([]byte("v"), 200))
	write := func(client *kgo.Client, keys ...string) {
		for _, key := range keys {
			r := &kgo.Record{Key: []byte(key), Value: []byte(value), Timestamp: time.UnixMilli(1000 + offset)}
			if key == "gone" && offset%2 == 1 {
				r.Value = nil
			} else if key != "gone" {
				want = append(want, fmt.Sprintf("%d %s=%s %d", offset, key, value, 1000+offset))
			}
			offset++
			client.Produce(ctx, r, func(_ *kgo.Record, err error) {
				if err != nil {
					t.Errorf("producing %s: %v", key, err)
				}
			})
		}
		if err := client.Flush(ctx); err != nil {
			t.Fatal(err)
		}
	}
	var client *kgo.Client
	for i, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
		client = connect(codec)
		write(client, "gone", fmt.Sprint("a", i), fmt.Sprint("b", i), "gone")
		write(client, "gone")
		write(client, "gone")
	}
	write(client, "last")
	retry(ctx, t, "compaction", func() error { return reads(ctx, seed, want) })

	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{seed}, Topic: "table", MaxWait: 100 * time.Millisecond})
	defer reader.Close()
	for _, w := range want {
		m, err := reader.ReadMessage(ctx)
		if got := fmt.Sprintf("%d %s=%s %d", m.Offset, m.Key, m.Value, m.Time.UnixMilli()); err != nil || got != w {
			t.Fatalf("kafka-go read %q, want %q: %v", got, w, err)
		}
	}

	var upTo kadm.Offsets
	upTo.AddOffset("table", 0, 8, -1) // between a1 and b1
	retry(ctx, t, "deleting records", func() error {
		answers, err := admin.DeleteRecords(ctx, upTo)
		if err != nil {
			return err
		}
		return answers.Error()
	})
	if err := reads(ctx, seed, want[3:]); err != nil {
		t.Error(err)
	}
}
