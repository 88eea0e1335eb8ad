package script

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/attempt"
)

var errCrashed = errors.New("the workload " + operror.ClientCrashed + " the client")

// transaction is the one that a process has open.
type transaction struct {
	*process
	op       *history.TransactionOp
	seen     *attempt.Txn
	invoke   int64
	recorded bool
}

// begin sends nothing. The caller defers leave.
func (p *process) begin() *transaction {
	id := p.of
	id.last.Number++
	t := &transaction{process: p, seen: p.Begin(id.last), invoke: id.env.Now()}
	t.op = &history.TransactionOp{Txn: id.last, TransactionalID: id.id, Timeout: int64(id.Timeout)}
	if c := id.Codec(id.last.Producer); c != "none" {
		t.op.Compression = string(c)
	}
	return t
}

// record writes the transaction down. With an error it cuts the process first, so that no request
// of the transaction can follow.
func (t *transaction) record(err error) {
	if t.recorded = true; err != nil {
		t.Cut()
	}
	op := Settle(t.op, t.seen, err)
	op.Client, op.Invoke, op.Complete = t.Name(), t.invoke, t.of.env.Now()
	t.of.env.Record(op)
}

// leave records a transaction whose task is unwound, because the load or the run is over.
func (t *transaction) leave() {
	if !t.recorded {
		t.op.Abandoned = true
		t.record(errCrashed)
	}
}

// addPartitions tells the coordinator of the partitions, if the protocol leaves that to the client.
func (t *transaction) addPartitions(writes []*write) error {
	if !t.older() {
		return nil
	}
	var numbers []int32
	for _, w := range writes {
		numbers = append(numbers, w.to.Partition)
	}
	req := request.AddPartitionsToTxn(t.of.id, t.epoch, writes[0].to.Topic, numbers...)
	_, err := t.ask(actor.Transactional(t.of.id), req)
	return err
}

// commitOffsets adds a group's offsets of one topic to the transaction.
func (t *transaction) commitOffsets(who history.Membership, offsets []history.PartitionOffset) error {
	if t.older() {
		req := request.AddOffsetsToTxn(t.of.id, t.epoch, who.Group)
		if _, err := t.ask(actor.Transactional(t.of.id), req); err != nil {
			return err
		}
	}
	req := request.TxnOffsetCommit(t.of.id, t.epoch, who, new(t.op.Txn.String()), offsets...)
	_, err := t.ask(actor.Group(who.Group), req)
	return err
}

// end commits or aborts. In the current protocol that begins another epoch.
func (t *transaction) end(commit bool) error {
	answer, err := t.ask(actor.Transactional(t.of.id), request.EndTxn(t.of.id, t.epoch, commit))
	if err == nil && !t.older() {
		resp := answer.(*kmsg.EndTxnResponse)
		if next := (history.ProducerEpoch{ID: resp.ProducerID, Epoch: resp.ProducerEpoch}); next.ID >= 0 && next != t.epoch {
			t.epoch = next
			clear(t.sequences)
		}
	}
	return err
}

// giveUp aborts with a write still unanswered, as Java's client does after delivery.timeout.ms. If
// that fails, the successor aborts.
func (t *transaction) giveUp() {
	abort := request.EndTxn(t.of.id, t.epoch, false)
	t.of.env.Within(actor.RequestTimeout, func() { t.RetryAtCoordinator(actor.Transactional(t.of.id), abort, 0) })
}
