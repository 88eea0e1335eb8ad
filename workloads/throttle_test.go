package workloads

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// throttleWrites has every answer to a write ask for a wait that outlasts the test.
func (b *fakeBroker) throttleWrites() {
	b.alter(func(resp kmsg.Response) {
		if r, ok := resp.(*kmsg.ProduceResponse); ok {
			r.ThrottleMillis = int32(time.Hour.Milliseconds())
		}
	})
}

func TestAPlainProducerSendsNothingDuringAWait(t *testing.T) {
	longtest.Medium(t)
	eachLibrary(t, func(t *testing.T, library history.Library) {
		b, l := newLeader(t, always(0))
		b.throttleWrites()
		c := newClients(t, Config{Library: library, Addrs: map[int32]string{1: b.addr()}})
		first, second := produceOp("p1", 1, 0, 0, 1), produceOp("p2", 2, 1, 0, 1)
		c.Do(t.Context(), first)
		c.Do(t.Context(), second)
		if first.Outcome != history.OK || first.Throttle != int64(time.Hour) {
			t.Errorf("the first write: %+v", first)
		}
		if second.Outcome != history.Failed || second.Throttle < int64(time.Hour/2) || l.attempts() != 1 {
			t.Errorf("%d requests; the second write: %+v", l.attempts(), second)
		}
	})
}

func TestIdempotentProducersRecordTheirWaits(t *testing.T) {
	for name, producer := range map[string]uint32{"franz-go's": 10, "pipelined": 2} {
		b, _ := newIdempotentLeader(t, always(0))
		b.throttleWrites()
		op := produceOp("p1", producer, 0, 0, 1)
		op.Produce.Idempotent = true
		newClients(t, Config{Addrs: map[int32]string{1: b.addr()}}).Do(t.Context(), op)
		if op.Outcome != history.OK || op.Throttle != int64(time.Hour) || op.Library != history.FranzGo {
			t.Errorf("%s: %+v", name, op)
		}
	}
}

func TestAMeterGivesTheLongestWaitForAnUnknownLeader(t *testing.T) {
	var waits throttles
	waited := waits.meter()
	waits.add(1, time.Minute)
	waits.add(2, time.Hour)
	if waited(unknownLeader.node) != time.Hour || waited(3) != 0 {
		t.Errorf("%s and %s, want 1h and none", waited(unknownLeader.node), waited(3))
	}
}

func TestAMeterCountsNoPastWaitAndNoOverlap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits throttles
		waits.add(1, 5*time.Second)
		waits.add(2, time.Second)
		time.Sleep(3 * time.Second) // virtual time
		waited := waits.meter()
		waits.add(1, 4*time.Second)
		if waited(1) != 4*time.Second || waited(2) != 0 {
			t.Errorf("%s and %s, want 4s and none", waited(1), waited(2))
		}
	})
}

// rationed serves one record of orders-3, but answers large fetches with a wait, as Kafka does.
func rationed(t *testing.T, empty func() kmsg.Response) *fakeBroker {
	var b *fakeBroker
	b = newFakeBroker(t, func(r kmsg.Request) kmsg.Response {
		req, ok := r.(*kmsg.FetchRequest)
		if !ok {
			return b.metadata(4, "orders")
		}
		if req.MaxBytes > 512<<10 {
			resp := empty().(*kmsg.FetchResponse)
			resp.ThrottleMillis = 20
			return resp
		}
		if req.Topics[0].Partitions[0].FetchOffset > 0 {
			return fetched(nil, 1, 0)
		}
		return fetched(batchAt(0, value(testRun, "orders", 1, 0)), 1, 0)
	})
	return b
}

func noTopics() kmsg.Response { return kmsg.NewPtrFetchResponse() }

func TestAThrottledFinalReadIsNotTheEndOfTheLog(t *testing.T) {
	for name, empty := range map[string]func() kmsg.Response{
		"no topics":  noTopics,
		"no records": func() kmsg.Response { return fetched(nil, 1, 0) },
	} {
		c := newClients(t, Config{Addrs: map[int32]string{1: rationed(t, empty).addr()}, RunHash: testRun})
		piece := func() *history.Operation {
			op := &history.Operation{Drain: &history.DrainOp{Topic: "orders", Partition: 3, Replica: 1}}
			c.Do(t.Context(), op)
			return op
		}
		if op := piece(); op.Drain.End || op.Throttle != 20e6 {
			t.Errorf("%s: the first piece: %+v, %+v", name, op, op.Drain)
		}
		if op := piece(); !op.Drain.End || op.Drain.To != 1 || op.Throttle != 0 {
			t.Errorf("%s: the smaller piece: %+v, %+v", name, op, op.Drain)
		}
	}
}

func TestAThrottledConsumerWaitsAndAsksForLess(t *testing.T) {
	c := newClients(t, Config{Addrs: map[int32]string{1: rationed(t, noTopics).addr()}, RunHash: testRun})
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	var throttled, served *history.Operation
	now := func() int64 { return time.Now().UnixNano() }
	c.Read(ctx, []history.TopicInfo{{Name: "orders", Partitions: 4}}, 1, now, func(op *history.Operation) {
		if op.Throttle > 0 {
			throttled = op
		} else if op.Consume.To > 0 {
			served = op
			stop()
		}
	})
	if throttled == nil || served == nil || served.Invoke < throttled.Complete+throttled.Throttle {
		t.Errorf("throttled: %+v; served: %+v", throttled, served)
	}
}
