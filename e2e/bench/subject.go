package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// servers are the nodes of either kind of cluster.
type servers interface {
	Addrs() []string
	Pids() []int
}

// subject is a cluster under measurement.
type subject struct {
	servers
	options
	topics int // made so far
}

// topicConfig is the same for both clusters. The size of segments is Kafka's default. It matters,
// because both sync a segment that is full.
var topicConfig = map[string]*string{"segment.bytes": new("1073741824"), "min.insync.replicas": new("2")}

// settleTime lets all nodes learn of a new topic, and remove the last one's files.
const settleTime = 500 * time.Millisecond

// warm puts each load on the cluster in turn, so that a JVM has compiled all their paths.
func (s *subject) warm(ctx context.Context, total time.Duration) error {
	const passes = 3
	if total <= 0 {
		return nil
	}
	for _, l := range slices.Repeat(s.loads, passes) {
		if _, err := s.once(ctx, l, total/time.Duration(passes*len(s.loads))); err != nil {
			return fmt.Errorf("warming up with %s: %w", l.name, err)
		}
	}
	return nil
}

func (s *subject) measure(ctx context.Context, t *table, durability string) error {
	for _, l := range slices.Repeat(s.loads, s.runs) {
		what := l.name + ", " + durability
		r, err := s.once(ctx, l, time.Duration(s.seconds)*time.Second)
		if err != nil {
			return fmt.Errorf("%s: %s: %w", t.of, what, err)
		}
		each := func(d time.Duration) float64 { return d.Seconds() * 1e6 / float64(r.count) }
		t.add(what, float64(r.count)/r.took.Seconds(), l.unit+"s/s", 0)
		t.add(what+": p99", r.p99().Seconds()*1000, "ms", 1)
		t.add(what+": processor time of the brokers", each(r.brokers), "µs a "+l.unit, 2)
		t.add(what+": processor time of the client", each(r.client), "µs a "+l.unit, 2)
	}
	return nil
}

// result is one measurement of a load.
type result struct {
	tally
	took, brokers, client time.Duration
}

// once runs a load on a topic of its own, which it deletes, so that the disk does not fill.
func (s *subject) once(ctx context.Context, l load, lasts time.Duration) (r result, err error) {
	ctx, cancel := context.WithTimeout(ctx, lasts+patience)
	defer cancel()
	c, err := kgo.NewClient(kgo.SeedBrokers(s.Addrs()...))
	if err != nil {
		return r, err
	}
	defer c.Close()
	s.topics++
	on := target{addrs: s.Addrs(), topic: fmt.Sprint(topic, s.topics), partitions: int32(s.partitions)}
	admin := kadm.NewClient(c)
	config := maps.Clone(topicConfig)
	if l.ownSegments {
		delete(config, "segment.bytes")
	}
	if _, err := admin.CreateTopic(ctx, on.partitions, nodes, config, on.topic); err != nil {
		return r, fmt.Errorf("creating a topic: %w", err)
	}
	sleep(ctx, settleTime)
	syscall.Sync() // no measurement pays for the writes of an earlier one
	if r, err = s.timed(ctx, l, on, lasts); err != nil {
		return r, err
	}
	if _, err := admin.DeleteTopic(ctx, on.topic); err != nil {
		return r, fmt.Errorf("deleting a topic: %w", err)
	}
	return r, nil
}

func (s *subject) timed(ctx context.Context, l load, on target, lasts time.Duration) (r result, err error) {
	workers, err := l.connect(ctx, on)
	defer workers.close()
	if err != nil {
		return r, err
	}
	brokers, client, firstErr := s.processorTimes()
	began := time.Now()
	r.tally, err = workers.run(ctx, began.Add(lasts))
	r.took = time.Since(began)
	brokersAfter, clientAfter, lastErr := s.processorTimes()
	r.brokers, r.client = brokersAfter-brokers, clientAfter-client
	if err == nil && len(r.latencies) == 0 {
		err = errors.New("nothing was acknowledged")
	}
	return r, errors.Join(err, firstErr, lastErr)
}

func (s *subject) processorTimes() (brokers, client time.Duration, err error) {
	brokers, brokersErr := processorTime(s.Pids()...)
	client, err = processorTime(os.Getpid())
	return brokers, client, errors.Join(brokersErr, err)
}
