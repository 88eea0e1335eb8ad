package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// load is one kind of work for a cluster. All producers are idempotent and wait for acks=all.
type load struct {
	key         string // for -loads
	name, unit  string
	clients     int
	ownSegments bool                        // its topic has the server's default size of segments
	options     func(name string) []kgo.Opt // beside those of producer; name is the client's own
	work        func(c *kgo.Client, on target, name string) work
}

// target is the topic that a load works on.
type target struct {
	addrs      []string
	topic      string
	partitions int32
}

const (
	steadyRate  = 20_000 // records a second; both clusters keep up with it, so latencies compare
	concurrent  = 16     // groups, or transactional producers
	txnRecords  = 10
	sampleEvery = 64 // records; timing each would slow the client
	// connectTime is enough for a load to open all its connections.
	connectTime = 200 * time.Millisecond
)

var loads = []load{
	{key: "produce", name: "produce at full speed", unit: "record", clients: 1, work: produceFlatOut},
	{key: "defaults", name: "produce at full speed, default segments", unit: "record", clients: 1, ownSegments: true, work: produceFlatOut},
	{key: "steady", name: fmt.Sprintf("produce %d records a second", steadyRate), unit: "record", clients: 1, work: produceSteadily},
	{key: "commits", name: fmt.Sprintf("offset commits of %d groups", concurrent), unit: "commit", clients: concurrent, work: commitOffsets},
	{
		key: "transactions", name: fmt.Sprintf("transactions of %d producers", concurrent), unit: "transaction", clients: concurrent, work: transact,
		options: func(name string) []kgo.Opt {
			// Kafka refuses a transaction until the markers of the one before are written. The
			// client's usual 20 ms before it asks again would be most of what is measured.
			return []kgo.Opt{kgo.TransactionalID(name), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ConcurrentTransactionsBackoff(2 * time.Millisecond)}
		},
	},
}

// pickLoads finds the loads of a list of keys.
func pickLoads(list string) (picked []load, err error) {
	for key := range strings.SplitSeq(list, ",") {
		at := slices.IndexFunc(loads, func(l load) bool { return l.key == key })
		if at < 0 {
			return nil, fmt.Errorf("there is no load %q", key)
		}
		picked = append(picked, loads[at])
	}
	return picked, nil
}

// connect makes the load's clients, and has them find their leaders and coordinators. The caller
// closes them, also after an error.
func (l load) connect(ctx context.Context, on target) (ws workers, err error) {
	for i := range l.clients {
		name := fmt.Sprintf("%s-%d", on.topic, i)
		options := []kgo.Opt{kgo.DefaultProduceTopic(on.topic)}
		if l.options != nil {
			options = append(options, l.options(name)...)
		}
		c, err := producer(on.addrs, kgo.StickyPartitioner(), options...)
		if err != nil {
			return ws, err
		}
		ws = append(ws, worker{c, l.work(c, on, name)})
	}
	_, err = ws.run(ctx, time.Now().Add(connectTime))
	return ws, err
}

// stream counts the answers to a producer's records. franz-go gives them one at a time.
type stream struct {
	client *kgo.Client
	tally
	err error
}

func (s *stream) answered(_ *kgo.Record, err error) {
	if err != nil {
		s.err = err
		return
	}
	s.count++
}

// send produces n records, and times the first. It waits while the client's buffer is full.
func (s *stream) send(n int, due time.Time) {
	answered := s.answered
	s.client.Produce(context.Background(), record(), func(r *kgo.Record, err error) {
		s.latencies = append(s.latencies, time.Since(due))
		answered(r, err)
	})
	for range n - 1 {
		s.client.Produce(context.Background(), record(), answered)
	}
}

// produce has feed send records, and waits for their answers.
func produce(ctx context.Context, c *kgo.Client, feed func(*stream)) (tally, error) {
	defer context.AfterFunc(ctx, c.Close)() // ends a wait for room in the buffer
	s := &stream{client: c}
	feed(s)
	if err := c.Flush(ctx); err != nil {
		return tally{}, err
	}
	return s.tally, s.err
}

func produceFlatOut(c *kgo.Client, _ target, _ string) work {
	return func(ctx context.Context, until time.Time) (tally, error) {
		return produce(ctx, c, func(s *stream) {
			for now := time.Now(); now.Before(until) && ctx.Err() == nil; now = time.Now() {
				s.send(sampleEvery, now)
			}
		})
	}
}

// produceSteadily counts latency from when a record was due, so that a late client hides nothing.
func produceSteadily(c *kgo.Client, _ target, _ string) work {
	return func(ctx context.Context, until time.Time) (tally, error) {
		return produce(ctx, c, func(s *stream) {
			for due := time.Now(); due.Before(until) && ctx.Err() == nil; due = due.Add(time.Millisecond) {
				time.Sleep(time.Until(due))
				s.send(steadyRate/1000, due)
			}
		})
	}
}

// commitOffsets commits an offset for each partition, as a consumer does that has assigned them
// to itself.
func commitOffsets(c *kgo.Client, on target, group string) work {
	admin, at := kadm.NewClient(c), int64(0)
	return oneByOne(func(ctx context.Context) error {
		at++
		var offsets kadm.Offsets
		for p := range on.partitions {
			offsets.AddOffset(on.topic, p, at, -1)
		}
		return admin.CommitAllOffsets(ctx, group, offsets)
	})
}

// transact commits transactions that write to two partitions each.
func transact(c *kgo.Client, on target, _ string) work {
	turn := int32(0)
	return oneByOne(func(ctx context.Context) error {
		if err := c.BeginTransaction(); err != nil {
			return err
		}
		turn++
		records := make([]*kgo.Record, txnRecords)
		for i := range records {
			records[i] = record()
			records[i].Partition = (turn + int32(2*i/txnRecords)) % on.partitions
		}
		err := c.ProduceSync(ctx, records...).FirstErr()
		return errors.Join(err, c.EndTransaction(ctx, kgo.TransactionEndTry(err == nil)))
	})
}
