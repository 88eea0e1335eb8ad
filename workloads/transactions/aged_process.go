package transactions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/internal/attempt"
	"soak/workloads/internal/client"
	"soak/workloads/internal/wire"
	"soak/workloads/lane"
	"soak/workloads/protocol"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// agedPatience is how long a request is retried, as by Java's max.block.ms. An id reaches its last
// epoch only once, so its transaction there should outlast a restart of the cluster.
const agedPatience = time.Minute

// The newest versions of the older protocol. The current one begins with the next.
const olderProduce, olderAddPartitions = 11, 3

// agedProcess is one client with an aged transactional id. It does what Java's producer does.
type agedProcess struct {
	*identity
	*link
	line      *wire.Line
	older     bool // it speaks the protocol before KIP-890
	epoch     history.ProducerEpoch
	sequences map[history.TopicPartition]int32
	// spent says that it must begin no further transaction. In the older protocol, a request without
	// a response may arrive during the next one.
	spent bool
}

// startAged returns a process that has fenced its predecessors, nil if ctx ended first.
func (id *identity) startAged(ctx context.Context, older bool) *agedProcess {
	for ctx.Err() == nil {
		id.processes++
		line := id.site.Line(fmt.Sprintf("%s.%d", id.name, id.processes))
		p := &agedProcess{
			identity:  id,
			link:      newLink(ctx, id.env, id.transactionalID(), line.Options()...),
			line:      line,
			sequences: map[history.TopicPartition]int32{},
		}
		resp, err := p.ask(id.initRequest())
		if err == nil {
			p.adopt(request.ReadInitProducerID(resp))
			p.older = older || !p.maySpeakCurrent()
			return p
		}
		p.kill()
		workload.Sleep(ctx, script.RetryPause)
	}
	return nil
}

// maySpeakCurrent reports whether the cluster and the run's clients have transaction version 2.
func (p *agedProcess) maySpeakCurrent() bool {
	if limit, _ := p.conns.OptValue(kgo.MaxVersions).(*kversion.Versions); limit != nil {
		if newest, _ := limit.LookupMaxKeyVersion(int16(kmsg.EndTxn)); newest <= clientprotocol.OlderEndTxn {
			return false
		}
	}
	return p.line.CurrentTransactions()
}

// kill ends the process without a word to any broker. It may be called again.
func (p *agedProcess) kill() {
	p.spent = true
	p.line.Cut()
	p.hangUp()
}

func (p *agedProcess) adopt(granted history.ProducerEpoch) {
	if granted.ID >= 0 && granted != p.epoch {
		p.epoch = granted
		clear(p.sequences)
	}
}

// version chooses between an older request's newest version and the next one.
func (p *agedProcess) version(older int16) int16 {
	if p.older {
		return older
	}
	return older + 1
}

// retry repeats an attempt until its result is final, or the patience is over.
func (p *agedProcess) retry(try func() error) error {
	ctx, cancel := context.WithTimeout(p.link.life, agedPatience)
	defer cancel()
	for {
		err := try()
		refusal, answered := errors.AsType[*protocol.BrokerError](err)
		if err == nil || answered && !client.Retriable(refusal.Code) {
			return err
		}
		mayArriveLate := !answered && lane.Lost(err) == history.Unknown
		p.spent = p.spent || p.older && mayArriveLate
		if !workload.Sleep(ctx, script.RetryPause) {
			return err
		}
	}
}

func (p *agedProcess) ask(req kmsg.Request) (resp kmsg.Response, err error) {
	err = p.retry(func() error {
		resp, err = p.toCoordinator(req)
		return err
	})
	return resp, err
}

// raiseEpoch asks for the epoch after one that the process has had (KIP-360).
func (p *agedProcess) raiseEpoch(from history.ProducerEpoch) error {
	req := p.initRequest()
	req.ProducerID, req.ProducerEpoch = from.ID, from.Epoch
	resp, err := p.ask(req)
	if err == nil {
		p.adopt(request.ReadInitProducerID(resp))
	}
	return err
}

// agedTransaction is the one that an aged process has open.
type agedTransaction struct {
	*agedProcess
	op      *history.TransactionOp
	seen    *attempt.Txn
	invoke  int64
	begunIn history.ProducerEpoch
	written history.PartitionOffset // its last acknowledged batch
}

func (p *agedProcess) begin() *agedTransaction {
	p.last.Number++
	return &agedTransaction{
		agedProcess: p,
		op:          &history.TransactionOp{Txn: p.last, TransactionalID: p.transactionalID(), Timeout: int64(p.Timeout)},
		seen:        p.line.Begin(p.last),
		invoke:      p.env.Now(),
		begunIn:     p.epoch,
	}
}

// writeAll writes one batch each to some partitions.
func (t *agedTransaction) writeAll() error {
	for _, n := range t.rand.Perm(int(t.Partitions))[:t.Writes] {
		if err := t.write(router.NewLeader(t.topics[0].Name, int32(n))); err != nil {
			return err
		}
	}
	return nil
}

func (t *agedTransaction) write(to *router.Leader) error {
	if t.older {
		add := request.AddPartitionsToTxn(t.op.TransactionalID, t.begunIn, to.Topic, to.Partition)
		if _, err := t.ask(request.InVersion(olderAddPartitions, add)); err != nil {
			return err
		}
	}
	batch := request.Batch{
		By:            t.begunIn,
		Sequence:      t.sequences[to.TopicPartition],
		Transactional: true,
		Millis:        t.env.Now() / int64(time.Millisecond),
	}
	sources := slices.Repeat([]int64{script.NoSource}, min(t.Batch, 2))
	for _, r := range script.AddWrite(t.op, to.TopicPartition, sources, script.HeaderSize) {
		batch.Records = append(batch.Records, kmsg.Record{Value: r.Value})
	}
	req := request.InVersion(t.version(olderProduce), request.Produce(to.TopicPartition, batch.Encode()))
	req.TransactionID, req.TimeoutMillis = &t.op.TransactionalID, protocol.TimeoutMillis(requestTimeout)
	err := t.retry(func() error { return t.produce(to, req) })
	if err == nil {
		t.sequences[to.TopicPartition] += int32(len(sources))
		t.op.Writes[len(t.op.Writes)-1].Outcome = history.OK
	}
	return err
}

// produce makes one attempt. The next one looks for the leader anew.
func (t *agedTransaction) produce(to *router.Leader, req *kmsg.ProduceRequest) error {
	t.turn++
	to.Known = false
	if !t.FindLeader(to) {
		return client.CodeError(kerr.LeaderNotAvailable.Code)
	}
	resp, err := t.Ask(to.Node, req, requestTimeout)
	if err != nil {
		return err
	}
	result, answered := request.ReadProduce(resp).Sole()
	if !answered {
		return protocol.ErrNotAnswered
	}
	if result.ErrorCode == protocol.CodeNone {
		t.written = history.PartitionOffset{TopicPartition: to.TopicPartition, Offset: result.BaseOffset}
	}
	return client.CodeError(result.ErrorCode)
}

// end commits or aborts. A second call is the retry of a client that got no response.
func (t *agedTransaction) end(commit bool) error {
	req := request.EndTxn(t.op.TransactionalID, t.begunIn, commit)
	resp, err := t.ask(request.InVersion(t.version(clientprotocol.OlderEndTxn), req))
	if err == nil && !t.older {
		granted := resp.(*kmsg.EndTxnResponse)
		t.adopt(history.ProducerEpoch{ID: granted.ProducerID, Epoch: granted.ProducerEpoch})
	}
	return err
}

// record writes the transaction down. With an error it kills the process first, so that no request
// of the transaction can follow.
func (t *agedTransaction) record(err error) {
	if err != nil {
		t.kill()
		t.op.Abandoned = t.op.Abandoned || t.link.life.Err() != nil
	}
	op := script.Settle(t.op, t.seen, err)
	op.Client, op.Invoke, op.Complete = t.line.Name(), t.invoke, t.env.Now()
	t.identity.env.Record(op)
}
