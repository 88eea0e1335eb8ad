package transactions

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// producer makes one transaction after the other.
type producer struct {
	*identity
	topic          string
	fence, abandon script.Period
	// givenUp is the partition of the last write that got no answer, -1 if none. It is left alone: if
	// that write opened a transaction late, the producer's next marker there would hide that it hangs.
	givenUp int
}

// run begins transactions until load ends. Those that are open then may go on until work ends.
func (p *producer) run(load, work context.Context) {
	p.fence = p.period(p.FenceEvery)
	if p.last.Producer == 1 { // consumers stand still while it is open, so one producer is enough
		p.abandon = p.period(p.AbandonEvery).FirstAfter(p.env.Now(), p.AbandonFirst)
	}
	var current *process
	for load.Err() == nil {
		if current == nil || current.client == nil {
			current = p.start(load, work)
			continue
		}
		current = p.transact(load, work, current)
	}
	if current != nil {
		current.kill()
	}
}

// transact makes one transaction, and returns the process for the next. That may be nil or killed.
func (p *producer) transact(load, work context.Context, current *process) *process {
	t, err := current.begin()
	if err != nil {
		current.kill()
		workload.Sleep(load, script.RetryPause)
		return nil
	}
	var first *kgo.Record
	order := p.rand.Perm(int(p.Partitions))
	if p.Writes < len(order) {
		order = slices.DeleteFunc(order, func(partition int) bool { return partition == p.givenUp })
	}
	for partitions := range slices.Chunk(order[:p.Writes], p.Together()) {
		workload.Sleep(work, p.Pause)
		records, err := p.write(t, partitions)
		if err != nil {
			p.givenUp = partitions[0]
			t.giveUp(work)
			t.op.Abandoned = work.Err() != nil // then its failure says nothing about the cluster
			t.record(err)
			return nil
		}
		if first == nil {
			first = records[0]
		}
	}
	workload.Sleep(work, p.Pause)
	switch {
	case p.abandon.Due(p.env.Now()):
		t.op.Abandoned = true
		t.kill()
		t.record(nil)
		p.awaitAbort(load, first)
		return nil
	case p.fence.Due(p.env.Now()):
		return p.overtake(load, work, t, order[p.Writes:])
	}
	err = t.end(p.rand.IntN(100) >= p.Aborts)
	t.op.Abandoned = err != nil && work.Err() != nil
	t.record(err)
	return current
}

func (p *producer) write(t *transaction, partitions []int) ([]*kgo.Record, error) {
	var records []*kgo.Record
	for _, n := range partitions {
		records = append(records, t.add(history.TopicPartition{Topic: p.topic, Partition: int32(n)}, slices.Repeat([]int64{script.NoSource}, p.Batch))...)
	}
	return records, t.send(records)
}

func (t *transaction) end(commit bool) error {
	ctx, cancel := context.WithTimeout(t.ctx, t.Timeout)
	defer cancel()
	return t.client.EndTransaction(ctx, kgo.TransactionEndTry(commit))
}

// overtake starts a successor while the transaction is open. The old process does not know, and
// goes on: it may write to one of the unused partitions, and tries to commit.
func (p *producer) overtake(load, work context.Context, t *transaction, unused []int) *process {
	t.op.Fenced = true
	successor := p.start(load, work)
	if successor == nil { // the load has ended
		t.op.Fenced, t.op.Abandoned = false, true
		t.kill()
		t.record(nil)
		return nil
	}
	var err error
	if len(unused) > 0 && p.rand.IntN(3) == 0 {
		_, err = p.write(t, unused[:1])
	}
	if err == nil {
		err = t.end(true)
	}
	t.kill()
	t.record(err)
	return successor
}

// awaitAbort waits until consumers can read past a record. A successor that started before would
// abort the transaction itself, and hide a coordinator that never does.
func (p *producer) awaitAbort(ctx context.Context, r *kgo.Record) {
	for p.stable.of(history.TopicPartition{Topic: r.Topic, Partition: r.Partition}) <= r.Offset && workload.Sleep(ctx, script.RetryPause) {
	}
}
