package probe

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
	"soak/protocol/internal/show"
)

// newProducer gets a producer id. With a transactional id, it aborts the open transaction.
func (t *trial) newProducer(transactional *string) (producer, error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID = transactional
	where := to(t.seed)
	if transactional != nil {
		where = coordinated{*transactional, request.OfTransaction}.route
	}
	var resp *kmsg.InitProducerIDResponse
	err := t.withTimeout(transactionTimes, func(millis int32) (err error) {
		req.TransactionTimeoutMillis = millis // which ends a transaction that a killed probe leaves open
		resp, err = ask[*kmsg.InitProducerIDResponse](t, where, req)
		return err
	})
	if err != nil {
		return producer{}, err
	}
	if resp.ProducerID < 0 || resp.ProducerEpoch < 0 {
		return producer{}, wrong("it gives neither an error nor a producer id").
			inField(kmsg.InitProducerID, "ProducerID", clientharm.Unset).
			whereKafka(isNot(gotest.Path{"ProducerID"}, min(resp.ProducerID, -1)))
	}
	return producer{id: resp.ProducerID, epoch: resp.ProducerEpoch, transactional: transactional}, nil
}

func (p *prober) checkIdempotence(main *topic) {
	ids := map[int64]*sentRequest{}
	slow := false
	c := check{area: Idempotence, name: "a producer id", key: kmsg.InitProducerID, serial: true, kafka: "no error, and an id that no other producer has"}
	p.report.Abilities.Idempotence = p.each(c, func(t *trial) error {
		by, err := t.newProducer(nil)
		if err != nil {
			slow = slow || found(err).lasted || found(err).silent
			return err
		}
		if first := ids[by.id]; first != nil {
			return wrong("it gives two producers the same id").inField(kmsg.InitProducerID, "ProducerID", clientharm.Lower).
				whereKafka(isNot(gotest.Path{"ProducerID"}, fieldOf{first, "ProducerID", 0}))
		}
		ids[by.id] = t.sent
		return nil
	})
	if a := &p.report.Abilities.Idempotence; !p.passed(c, *a) {
		if slow { // that may pass, so nobody should switch idempotence off for it
			a.Outcome = NotTested
		}
		return
	}
	p.checkClientTimeouts()
	var tp *topic
	var by producer
	remembered := p.producerLease()
	p.once(check{area: Idempotence, name: "a retried write", key: kmsg.Produce, kafka: "the offset of the first attempt; the records are stored once"}, func(t *trial) (err error) {
		if main == nil {
			return untested(noTopic).after(kmsg.CreateTopics)
		}
		own, err := t.newTopic()
		if err != nil {
			return needed("creating a topic", err)
		}
		if by, err = t.newProducer(nil); err != nil {
			return needed("getting a producer id", err)
		}
		t.lease = remembered
		w := t.newWrite(by)
		if err := t.produce(own, w, allReplicas); err != nil {
			return err
		}
		tp = own
		return t.storedOnce(tp, w)
	})
	if tp == nil {
		return
	}
	p.once(check{area: Idempotence, name: "a gap in the sequence", key: kmsg.Produce, kafka: "OUT_OF_ORDER_SEQUENCE_NUMBER"}, func(t *trial) error {
		by := by
		by.sequence, t.lease = 100, remembered
		return refusedWith(t.produce(tp, t.newWrite(by), allReplicas), "it acknowledges the write, so a lost one goes unnoticed", kerr.OutOfOrderSequenceNumber)
	})
	p.checkEpochs(tp, by, remembered)
}

// clientTimeouts are the transaction timeouts that producers without a transactional id send.
var clientTimeouts = []struct {
	client string
	millis int32
}{{"Java's producer", math.MaxInt32}, {"librdkafka", -1}, {"franz-go", 0}}

// checkClientTimeouts is apart from the first check, so that the others still get a producer id.
func (p *prober) checkClientTimeouts() {
	c := check{
		area: Idempotence, name: "the timeouts of client libraries", key: kmsg.InitProducerID,
		kafka: "no error: without a transactional id, the timeout is ignored",
	}
	p.once(c, func(t *trial) error {
		for _, sent := range clientTimeouts {
			req := request.InitProducerID("", time.Duration(sent.millis)*time.Millisecond)
			if _, err := ask[*kmsg.InitProducerIDResponse](t, to(t.seed), req); err != nil {
				f := found(err)
				f.why += fmt.Sprintf(", for the timeout of %d ms that %s sends", sent.millis, sent.client)
				return f
			}
		}
		return nil
	})
}

// producerLease is the time from now on for which a partition knows a producer.
func (p *prober) producerLease() lease {
	const setting = "producer.id.expiration.ms"
	v, _ := p.survey.Lowest(setting)
	return lease{bounds{most: setting}, time.Now(), time.Duration(max(v.Number, 0)) * time.Millisecond}
}

// checkEpochs does what a client does after a write whose outcome it does not know (KIP-360). The
// producer has written two batches.
func (p *prober) checkEpochs(tp *topic, by producer, remembered lease) {
	raised := false
	p.once(check{area: Idempotence, name: "a new epoch", key: kmsg.Produce, kafka: "the sequence begins at 0 again, and the records are stored"}, func(t *trial) error {
		w := t.newWrite(producer{id: by.id, epoch: by.epoch + 1})
		err := t.produce(tp, w, allReplicas)
		if err == nil {
			err = t.knowsOffsets()
		}
		if has(err, kerr.DuplicateSequenceNumber) || err == nil && w.offset < 2*perWrite {
			f := wrong("it takes new records for a retry from the old epoch, so they are lost").
				inField(kmsg.Fetch, "Records", clientharm.Missing)
			if err != nil {
				return f.whereKafka(answers(0))
			}
			return f.whereKafka(isNot(inPartition("BaseOffset"), writtenAt(w.offset)))
		}
		if raised = err == nil; !raised {
			return err
		}
		records, err := t.readTo(tp, w.offset, w.end(), uncommitted)
		return cmp.Or(needed("reading", err), t.holds(records, w, 0))
	})
	if !raised {
		return
	}
	p.once(check{area: Idempotence, name: "an old epoch", key: kmsg.Produce, kafka: "INVALID_PRODUCER_EPOCH"}, func(t *trial) error {
		by.sequence, t.lease = 2*perWrite, remembered
		switch err := t.produce(tp, t.newWrite(by), allReplicas); {
		case has(err, kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID):
			return differs("it refuses the write with " + show.Code(found(err).code))
		default:
			return refusedWith(err, "it acknowledges the write, so a late one lands behind newer ones", kerr.InvalidProducerEpoch, kerr.ProducerFenced)
		}
	})
}

// storedOnce sends an acknowledged write again. The offset of the next one shows what was stored.
func (t *trial) storedOnce(tp *topic, w *write) error {
	retry := *w
	switch err := t.produce(tp, &retry, allReplicas); {
	case has(err, kerr.DuplicateSequenceNumber): // clients take that for success
	case err != nil:
		return err
	case retry.offset != w.offset:
		return wrong("the retry is acknowledged at offset %d, and the first attempt at %d", retry.offset, w.offset).
			inField(kmsg.Produce, "Records", clientharm.Extra).
			whereKafka(equals(inPartition("BaseOffset"), writtenAt(w.offset)))
	}
	by := w.by
	by.sequence += perWrite
	next := t.newWrite(by)
	err := cmp.Or(t.produce(tp, next, allReplicas), t.knowsOffsets())
	if err == nil && next.offset != w.end() {
		err = wrong("the write after the retry is at offset %d instead of %d", next.offset, w.end()).
			inField(kmsg.Produce, "Records", clientharm.Extra).
			whereKafka(equals(inPartition("BaseOffset"), writtenAt(w.end())))
	}
	return err
}
