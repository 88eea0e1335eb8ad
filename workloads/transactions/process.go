package transactions

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/operror"
	"soak/internal/kafka/request"
	"soak/workloads/internal/attempt"
	"soak/workloads/internal/wire"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// markersWait is the pause while a producer's last transaction is still being completed. With the
// usual 20 ms, the retries of many producers keep a small cluster from completing it.
const markersWait = 60 * time.Millisecond

// identity is a transactional id, which one process after the other has. One goroutine uses it.
type identity struct {
	*actor
	name      string // "txn-2"
	last      history.TxnID
	processes int
	rand      *rand.Rand
}

func (a *actor) newIdentity(role string) *identity {
	n := len(a.identities) + 1
	id := &identity{actor: a, name: fmt.Sprintf("%s-%d", role, n), last: history.TxnID{Producer: uint32(n)}, rand: rand.New(rand.NewPCG(a.env.Seed, uint64(n)))}
	a.identities = append(a.identities, id)
	return id
}

func (id *identity) transactionalID() string { return id.env.Prefix + id.name }

func (id *identity) period(every time.Duration) script.Period {
	return script.NewPeriod(id.env.Now(), every, id.rand.Uint64())
}

// process is one client with a transactional id. After any error it is killed, and a successor
// starts: so no state of the library carries over from a transaction whose end is not known.
type process struct {
	*identity
	line   *wire.Line
	ctx    context.Context // of the client
	cancel context.CancelFunc
	client *kgo.Client
}

// newProcess returns a process without a client, and the options for one.
func (id *identity) newProcess(life context.Context) (*process, []kgo.Opt) {
	id.processes++
	p := &process{identity: id, line: id.site.Line(fmt.Sprintf("%s.%d", id.name, id.processes))}
	p.ctx, p.cancel = context.WithCancel(life)
	return p, slices.Concat(id.env.FranzOptions(), p.line.Options(), []kgo.Opt{
		kgo.WithContext(p.ctx), kgo.TransactionalID(id.transactionalID()), kgo.TransactionTimeout(id.Timeout),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), compression(id.Codec(id.last.Producer)),
		kgo.RequestTimeoutOverhead(requestTimeout), kgo.ConcurrentTransactionsBackoff(markersWait),
	})
}

// start returns a process that has fenced its predecessors, nil if ctx ended first.
func (id *identity) start(ctx, life context.Context) *process {
	for ctx.Err() == nil {
		p, options := id.newProcess(life)
		var err error
		if p.client, err = kgo.NewClient(options...); err == nil && p.initialise(ctx) == nil {
			return p
		}
		p.kill()
		workload.Sleep(ctx, script.RetryPause)
	}
	return nil
}

// initialise gets a producer id. That aborts the transaction that a predecessor has left open.
func (p *process) initialise(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	_, _, err := p.client.ProducerID(ctx)
	return err
}

// kill ends the process without a word to any broker. It may be called again.
func (p *process) kill() {
	p.line.Cut()
	p.cancel()
	if p.client != nil {
		p.client.Close()
		p.client = nil
	}
}

// transaction is the one that a process has open.
type transaction struct {
	*process
	op     *history.TransactionOp
	seen   *attempt.Txn
	invoke int64
	epoch  history.ProducerEpoch
}

func (p *process) begin() (*transaction, error) {
	id, epoch, err := p.client.ProducerID(p.ctx)
	if err == nil {
		err = p.client.BeginTransaction()
	}
	if err != nil {
		return nil, err
	}
	p.last.Number++
	t := &transaction{process: p, seen: p.line.Begin(p.last), invoke: p.env.Now(), epoch: history.ProducerEpoch{ID: id, Epoch: epoch}}
	t.op = &history.TransactionOp{Txn: p.last, TransactionalID: p.transactionalID(), Timeout: int64(p.Timeout)}
	if c := p.Codec(p.last.Producer); c != "none" {
		t.op.Compression = string(c)
	}
	return t, nil
}

// add makes the records of a write, whose outcome is unknown until send has seen them acknowledged.
func (t *transaction) add(to history.TopicPartition, sources []int64) []*kgo.Record {
	return script.AddWrite(t.op, to, sources, t.ValueBytes)
}

// send produces the records of all writes that were added. After an error the process must be
// killed: franz-go never gives up a write that it has sent.
func (t *transaction) send(records []*kgo.Record) error {
	client, done := t.client, make(chan error, 1)
	go func() { done <- client.ProduceSync(t.ctx, records...).FirstErr() }()
	select {
	case err := <-done:
		if err != nil {
			return err
		}
	case <-time.After(t.DeliveryTimeout):
		return fmt.Errorf("awaiting the acknowledgement of a write: %s %s", operror.NoAnswer, t.DeliveryTimeout)
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
	for i := range t.op.Writes {
		t.op.Writes[i].Outcome = history.OK
	}
	return nil
}

// giveUp aborts with a write still unanswered, as Java's client does after delivery.timeout.ms.
func (t *transaction) giveUp(ctx context.Context) {
	protocol := clientprotocol.EndTxnLike(t.client, t.line.CurrentTransactions())
	t.kill()
	line := t.site.Line(t.line.Name())
	line.Begin(t.op.Txn)
	client, err := line.Client(protocol)
	if err != nil {
		return
	}
	defer client.Close()
	defer line.Cut()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req := request.EndTxn(t.op.TransactionalID, t.epoch, false)
	_, _ = req.RequestWith(ctx, client) // if it fails, the successor aborts
}

// record writes the transaction down. With an error it kills the process first, so that no request
// of the transaction can follow.
func (t *transaction) record(err error) {
	if err != nil {
		t.kill()
	}
	op := script.Settle(t.op, t.seen, err)
	op.Client, op.Library, op.Invoke, op.Complete = t.line.Name(), history.FranzGo, t.invoke, t.env.Now()
	t.env.Record(op)
}
