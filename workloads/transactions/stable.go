package transactions

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"soak/history"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// stableWatch is what is known of the last stable offsets.
type stableWatch struct {
	interval time.Duration // see history.StableOffsetsOp.AbortInterval
	ended    atomic.Int64

	mu   sync.Mutex
	last map[history.TopicPartition]int64
}

func (w *stableWatch) of(p history.TopicPartition) int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last[p]
}

func (w *stableWatch) learn(seen []history.StableOffset) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.last == nil {
		w.last = map[history.TopicPartition]int64{}
	}
	for _, s := range seen {
		w.last[s.TopicPartition] = s.Stable
	}
}

func (a *actor) watchStable() {
	for workload.Sleep(a.life, script.StableEvery) && a.stable.ended.Load() == 0 {
		a.lookAtStable(a.life)
	}
}

// lookAtStable records and returns the offsets of the partitions whose leaders answer.
func (a *actor) lookAtStable(ctx context.Context) []history.StableOffset {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	names := workload.TopicNames(a.topics...)
	look := &history.StableOffsetsOp{AbortInterval: int64(a.stable.interval), Ended: a.stable.ended.Load()}
	invoke := a.env.Now()
	high, _ := a.admin.ListEndOffsets(ctx, names...) // with an error, some leaders may have answered
	stable, _ := a.admin.ListCommittedOffsets(ctx, names...)
	for _, p := range workload.Partitions(a.topics...) {
		h, hasHigh := high.Lookup(p.Topic, p.Partition)
		s, hasStable := stable.Lookup(p.Topic, p.Partition)
		if hasHigh && hasStable && h.Err == nil && s.Err == nil {
			look.Partitions = append(look.Partitions, history.StableOffset{TopicPartition: p, Stable: s.Offset, High: h.Offset})
		}
	}
	if len(look.Partitions) > 0 {
		a.stable.learn(look.Partitions)
		a.record(script.Admin, invoke, look)
	}
	return look.Partitions
}

// endAll initialises each transactional id anew, which ends every transaction that its coordinator
// knows.
func (a *actor) endAll(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, script.EndLimit)
	defer cancel()
	var all sync.WaitGroup
	var left atomic.Int64
	for _, id := range a.identities {
		all.Go(func() {
			if p := id.start(ctx, a.life); p != nil {
				p.kill()
			} else {
				left.Add(1)
			}
		})
	}
	all.Wait()
	if n := left.Load(); n > 0 {
		a.env.Note("%d transactional ids could not be initialised within %s at the end", n, script.EndLimit)
		return
	}
	a.stable.ended.Store(a.env.Now())
}

// awaitStable waits until no transaction is open in any partition, and returns its last whole look.
func (a *actor) awaitStable(ctx context.Context) (last []history.StableOffset) {
	open := func(s history.StableOffset) bool { return s.Stable < s.High }
	for until := time.Now().Add(script.StableLimit); ; {
		over := time.Now().After(until)
		if seen := a.lookAtStable(ctx); len(seen) == len(workload.Partitions(a.topics...)) {
			last = seen
			over = over || !slices.ContainsFunc(seen, open)
		}
		if over || !workload.Sleep(ctx, script.StableEvery/2) {
			return last
		}
	}
}
