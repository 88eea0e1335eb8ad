package searched

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/partlog/batch/batchtest"
	"soak/protocol/search"
)

const patience = 30 * time.Second

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func dial(t testing.TB, c search.Cluster, broker int32) search.Conn {
	t.Helper()
	conn, err := c.Dial(t.Context(), broker)
	must(t, err)
	t.Cleanup(conn.Close)
	return conn
}

func ask[R kmsg.Response](t testing.TB, conn search.Conn, req kmsg.Request) R {
	resp, err := exchange(t.Context(), conn, req, patience)
	if err != nil {
		t.Fatalf("%s: %v", kmsg.NameForKey(req.Key()), err)
	}
	return resp.(R)
}

func create(t testing.TB, c search.Cluster, topic string) {
	t.Helper()
	resp := ask[*kmsg.CreateTopicsResponse](t, dial(t, c, c.Brokers()[0]), &kmsg.CreateTopicsRequest{
		Version: 4, TimeoutMillis: 10_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: 1, ReplicationFactor: int16(min(len(c.Brokers()), 3))}},
	})
	must(t, kerr.ErrorForCode(resp.Topics[0].ErrorCode))
}

func produce(topic string, acks int16) *kmsg.ProduceRequest {
	return &kmsg.ProduceRequest{Version: 7, Acks: acks, TimeoutMillis: 10_000, Topics: []kmsg.ProduceRequestTopic{{
		Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: batchtest.At(batchtest.Make(0, -1, "value"), time.Now().UnixMilli())}},
	}}}
}

func fetch(topic string, offset int64, wait time.Duration) *kmsg.FetchRequest {
	return &kmsg.FetchRequest{
		Version: 6, ReplicaID: -1, MaxWaitMillis: int32(wait.Milliseconds()), MinBytes: 1, MaxBytes: 1 << 20,
		Topics: []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{{FetchOffset: offset, PartitionMaxBytes: 1 << 20}}}},
	}
}

// leader waits until a broker serves the topic with so many records.
func leader(t testing.TB, c search.Cluster, topic string, records int64) search.Conn {
	t.Helper()
	for limit := c.Now().Add(4 * patience); c.Now().Before(limit); c.Sleep(t.Context(), 50*time.Millisecond) {
		must(t, c.Crashed())
		for _, id := range c.Brokers() {
			conn, err := c.Dial(t.Context(), id)
			if err != nil {
				continue
			}
			resp, _ := exchange(t.Context(), conn, fetch(topic, 0, 0), patience)
			conn.Close()
			if f, is := resp.(*kmsg.FetchResponse); is && f.Topics[0].Partitions[0].ErrorCode == 0 && f.Topics[0].Partitions[0].HighWatermark == records {
				return dial(t, c, id)
			}
		}
	}
	t.Fatalf("no broker serves %s with %d records", topic, records)
	return nil
}

// awaitFullISR waits until each broker lists all replicas of a topic's partition as in sync.
func awaitFullISR(t *testing.T, c search.Cluster, topic string) {
	t.Helper()
	request := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}
	limit := c.Now().Add(4 * patience)
	for _, id := range c.Brokers() {
		conn := dial(t, c, id)
		for {
			partitions := ask[*kmsg.MetadataResponse](t, conn, request).Topics[0].Partitions
			if len(partitions) == 1 && len(partitions[0].ISR) == len(partitions[0].Replicas) {
				break
			}
			if c.Now().After(limit) {
				t.Fatalf("broker %d lists %+v", id, partitions)
			}
			c.Sleep(t.Context(), 50*time.Millisecond)
		}
	}
}

func wantError(t *testing.T, conn search.Conn, within time.Duration, want error) {
	t.Helper()
	if resp, err := conn.Await(t.Context(), within); !errors.Is(err, want) {
		t.Fatalf("got %+v and the error %v, want %v", resp, err, want)
	}
}

// keepsTheContract checks all that search.Cluster and search.Conn promise.
func keepsTheContract(t *testing.T, c search.Cluster) {
	ctx, brokers := t.Context(), c.Brokers()
	create(t, c, "t")
	conn := leader(t, c, "t", 0)

	// A fetch that outlasts the patience is answered later. Acks 0 gets no response.
	must(t, conn.Send(fetch("t", 0, patience)))
	wantError(t, conn, 20*time.Millisecond, search.ErrWaiting)
	writer := leader(t, c, "t", 0)
	must(t, writer.Send(produce("t", 0)))
	if p := ask[*kmsg.ProduceResponse](t, writer, produce("t", -1)).Topics[0].Partitions[0]; p.ErrorCode != 0 || p.BaseOffset != 1 {
		t.Fatalf("the second write got %+v", p)
	}
	resp, err := conn.Await(ctx, patience)
	must(t, err)
	if len(resp.(*kmsg.FetchResponse).Topics[0].Partitions[0].RecordBatches) == 0 {
		t.Fatal("the fetch that waited has no records")
	}

	must(t, writer.Send(&kmsg.MetadataRequest{Version: 99}))
	wantError(t, writer, patience, search.ErrClosed)

	for _, kill := range []bool{true, false} {
		must(t, c.Stop(ctx, kill))
		wantError(t, conn, patience, search.ErrClosed)
		must(t, c.Start(ctx))
		conn = leader(t, c, "t", 2)
	}
	if len(brokers) > 2 {
		awaitFullISR(t, c, "t") // or the broker that is killed may be the only one that can lead
		last := dial(t, c, brokers[len(brokers)-1])
		must(t, c.Stop(ctx, true, brokers[len(brokers)-1]))
		wantError(t, last, patience, search.ErrClosed)
		leader(t, c, "t", 2)
		must(t, c.Stop(ctx, false)) // with one that is down already
		must(t, c.Start(ctx))
		conn = leader(t, c, "t", 2)
	}

	must(t, c.Renew(ctx))
	wantError(t, conn, patience, search.ErrClosed)
	for _, id := range brokers {
		m := ask[*kmsg.MetadataResponse](t, dial(t, c, id), &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: new("t")}}})
		if code := m.Topics[0].ErrorCode; code != kerr.UnknownTopicOrPartition.Code || len(m.Brokers) != len(brokers) {
			t.Errorf("the new broker %d lists %d brokers, and the old topic with the code %d", id, len(m.Brokers), code)
		}
	}
	if _, err := c.Dial(ctx, 77); err == nil {
		t.Error("a broker that does not exist was dialed")
	}
	if err := c.Stop(ctx, true, 77); err == nil {
		t.Error("a broker that does not exist was stopped")
	}
	must(t, c.Crashed())
}
