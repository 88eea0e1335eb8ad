package broker

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/drivers/ports"
)

// franz-go with its defaults puts what waits for all partitions of a broker into one request.
func TestFranzGoWritesALargeRequest(t *testing.T) {
	const partitions, size = 24, 800 << 10
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	o := options(t, newOutput())
	o.Listen = freeAddress(t)
	o.Advertise, o.AdminListen = o.Listen, ""
	serving, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- Run(serving, o) }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("the broker ended with %v", err)
		}
	}()
	requests := &largest{}
	client, err := kgo.NewClient(kgo.SeedBrokers(o.Listen), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.WithHooks(requests),
		kgo.ConsumeTopics("orders"), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	create := kmsg.NewPtrCreateTopicsRequest()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "orders", partitions, 1
	create.Topics = append(create.Topics, topic)
	for {
		resp, err := create.RequestWith(ctx, client)
		if err == nil && resp.Topics[0].ErrorCode == 0 {
			break
		}
		if ctx.Err() != nil {
			t.Fatalf("creating the topic: %v", err)
		}
	}
	var all sync.WaitGroup
	for p := range int32(partitions) {
		all.Add(1)
		record := &kgo.Record{Topic: "orders", Partition: p, Value: bytes.Repeat([]byte{byte(p)}, size)}
		client.Produce(ctx, record, func(_ *kgo.Record, err error) {
			defer all.Done()
			if err != nil {
				t.Errorf("partition %d: %v", p, err)
			}
		})
	}
	all.Wait()
	if requests.size() < 9<<20 {
		t.Errorf("the largest request had %d bytes: that tests nothing", requests.size())
	}
	for read := 0; read < partitions && !t.Failed(); {
		f := client.PollFetches(ctx)
		if err := f.Err0(); err != nil {
			t.Fatalf("after %d records: %v", read, err)
		}
		f.EachRecord(func(r *kgo.Record) {
			read++
			if len(r.Value) != size || r.Value[size-1] != byte(r.Partition) {
				t.Errorf("partition %d has other bytes", r.Partition)
			}
		})
	}
}

// largest notes the size of the largest request that a client writes.
type largest struct {
	mu    sync.Mutex
	bytes int
}

func (l *largest) OnBrokerWrite(_ kgo.BrokerMetadata, _ int16, n int, _, _ time.Duration, _ error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.bytes = max(l.bytes, n)
}

func (l *largest) size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.bytes
}

// produceOf is a Produce request of about n bytes.
func produceOf(n int) kmsg.Request {
	r := kmsg.NewPtrProduceRequest()
	r.Version = 9
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	p.Records = make([]byte, n)
	topic.Partitions = append(topic.Partitions, p)
	r.Topics = append(r.Topics, topic)
	return r
}

// Large requests that are announced and do not come take no room from others.
func TestAnnouncedBytesHoldNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, Options{MaxInFlightBytes: 100 << 20}, &fakeNode{react: answerAll})
		defer r.stop()
		for range 200 {
			b := binary.BigEndian.AppendUint32(nil, 100<<20)
			if _, err := r.dial(t).c.Write(append(b, 0, 0, 0, 9)); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		if n := r.clients.flying(); n != 0 {
			t.Errorf("%d bytes are held by requests of which four bytes have come", n)
		}
		c := r.dial(t)
		c.send(1, produceOf(9<<20))
		c.wantCorr(1)
	})
}

// Requests that together exceed the bound all arrive, however their bytes mix, and only one of them goes beyond it.
func TestLargeRequestsDoNotBlockEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size, bound = 3 << 20, 4 << 20
		r := newRig(t, Options{MaxInFlightBytes: bound}, &fakeNode{react: answerAll})
		defer r.stop()
		var all sync.WaitGroup
		var most atomic.Int64
		for i := range int32(8) {
			c := r.dial(t)
			all.Go(func() {
				for b := encode(i, produceOf(size)); len(b) > 0; {
					n := min(len(b), 64<<10)
					if _, err := c.c.Write(b[:n]); err != nil {
						t.Errorf("request %d: %v", i, err)
						return
					}
					b = b[n:]
					time.Sleep(time.Millisecond) // of the bubble: the others have their turn
					most.Store(max(most.Load(), r.clients.flying()))
				}
				if got, err := c.corr(); err != nil || got != i {
					t.Errorf("answer %d, %v; want %d", got, err, i)
				}
			})
		}
		all.Wait()
		synctest.Wait()
		if n := most.Load(); n <= bound/2 || n > bound+size+1000 {
			t.Errorf("up to %d bytes were held, the bound is %d", n, bound)
		}
		if n := r.clients.flying(); n != 0 {
			t.Errorf("%d bytes are held after all answers", n)
		}
	})
}

// Large requests that wait for a follower do not keep a node from answering small ones.
func TestSmallRequestsPassLargeOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &fakeNode{}
		r := newRig(t, Options{MaxInFlightBytes: 4 << 20}, n)
		defer r.stop()
		for i := range int32(2) {
			c := r.dial(t)
			go c.c.Write(encode(i, produceOf(3<<20)))
		}
		synctest.Wait()
		if free := 4<<20 - r.clients.flying(); free > 100<<10 {
			t.Fatalf("%d bytes are free, the small request would not need its reserve", free)
		}
		c := r.dial(t)
		go c.c.Write(encode(7, produceOf(100<<10)))
		synctest.Wait()
		if got := n.requests(); len(got) == 0 || got[len(got)-1].Corr != 7 {
			t.Errorf("%d requests reached the core, want the small one too", len(got))
		}
	})
}

// Only Produce may be as large as its records.
func TestOtherRequestsStaySmall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, Options{}, &fakeNode{react: answerAll})
		defer r.stop()
		c := r.dial(t)
		go io.Copy(c.c, io.MultiReader(bytes.NewReader([]byte{0, 0x90, 0, 0, 0, 3, 0, 1}), bytes.NewReader(make([]byte, 32<<10))))
		c.wantClosed()
		synctest.Wait()
		if n := r.clients.oversized.Load(); n != 1 {
			t.Errorf("%d requests counted as too large", n)
		}
	})
}

// freeAddress is one that the system gives to nobody else meanwhile.
func freeAddress(t *testing.T) string {
	t.Helper()
	chosen, err := ports.Choose(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(chosen[0].Release)
	return chosen[0].Addr()
}
