package transactions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// reader is a read_committed consumer of all partitions.
type reader struct {
	*actor
	name string

	mu       sync.Mutex
	next     positions
	refusals script.Refusals
}

// positions are the offsets behind the last record of each partition.
type positions map[history.TopicPartition]int64

func (p positions) pass(in history.TopicPartition, records []*kgo.Record) {
	if len(records) > 0 {
		p[in] = max(p[in], records[len(records)-1].Offset+1)
	}
}

func (a *actor) startReader(n int) error {
	from := map[string]map[int32]kgo.Offset{}
	for _, p := range workload.Partitions(a.topics...) {
		if from[p.Topic] == nil {
			from[p.Topic] = map[int32]kgo.Offset{}
		}
		from[p.Topic][p.Partition] = kgo.NewOffset().AtStart()
	}
	line := a.site.Line(fmt.Sprintf("txn-reader-%d", n))
	r := &reader{actor: a, name: line.Name(), next: positions{}, refusals: script.Refusals{}}
	client, err := line.Client(kgo.ConsumePartitions(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(script.FetchWait), kgo.RequestTimeoutOverhead(requestTimeout),
		kgo.KeepRetryableFetchErrors(), kgo.WithHooks(r))
	if err != nil {
		return err
	}
	a.readers = append(a.readers, r)
	a.running.Go(func() {
		defer client.Close()
		defer line.Cut()
		for workload.Sleep(a.life, script.ReadPause) {
			invoke := a.env.Now()
			client.PollFetches(a.life).EachPartition(func(p kgo.FetchTopicPartition) { r.got(invoke, p) })
		}
	})
	return nil
}

func (r *reader) got(invoke int64, p kgo.FetchTopicPartition) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in := history.TopicPartition{Topic: p.Topic, Partition: p.Partition}
	if len(p.Records) > 0 {
		r.record(r.name, invoke, script.ReadOf(in, p.Records))
		r.next.pass(in, p.Records)
		r.refusals.Read(in)
	}
	if p.Err != nil {
		r.failed(in, invoke, p.Err, 0)
	}
}

// failed records an error, unless the end of the run has caused it.
func (r *reader) failed(in history.TopicPartition, invoke int64, err error, wait time.Duration) {
	if op := r.refusals.Failed(r.name, in, invoke, r.env.Now(), err); op != nil && r.life.Err() == nil {
		op.Library, op.Throttle = history.FranzGo, int64(wait)
		r.env.Record(op)
	}
}

var errThrottled = errors.New(operror.Throttled + " by a quota")

// OnBrokerThrottle implements kgo.HookBrokerThrottle. Kafka discards the records of a fetch that
// exceeds a quota, so a throttled reader may stand still.
func (r *reader) OnBrokerThrottle(_ kgo.BrokerMetadata, wait time.Duration, _ bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failed(history.TopicPartition{}, r.env.Now(), errThrottled, wait)
}

func (r *reader) behind(written positions) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for in, end := range written {
		if r.next[in] < end {
			return true
		}
	}
	return false
}

// awaitReaders tells a reader that is late from one that has stopped for good. Its looks show that
// the leaders had the records meanwhile.
func (a *actor) awaitReaders(ctx context.Context, written positions) {
	ctx, cancel := context.WithTimeout(ctx, script.ReadersLimit)
	defer cancel()
	for slices.ContainsFunc(a.readers, func(r *reader) bool { return r.behind(written) }) && workload.Sleep(ctx, script.StableEvery/2) {
		a.lookAtStable(ctx)
	}
}
