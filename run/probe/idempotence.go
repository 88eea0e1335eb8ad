package probe

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// newProducer gets a producer id. With a transactional id, it aborts the open transaction.
func (t *trial) newProducer(transactional *string) (producer, error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	// A transaction that a killed probe leaves open ends after this time.
	req.TransactionalID, req.TransactionTimeoutMillis = transactional, t.session()
	where := to(t.seed)
	if transactional != nil {
		where = coordinated{*transactional, ofTransactions}.route
	}
	resp, err := ask[*kmsg.InitProducerIDResponse](t, where, req)
	if err != nil {
		return producer{}, err
	}
	if resp.ProducerID < 0 || resp.ProducerEpoch < 0 {
		return producer{}, wrong("it gives neither an error nor a producer id")
	}
	return producer{id: resp.ProducerID, epoch: resp.ProducerEpoch, transactional: transactional}, nil
}

func (p *prober) checkIdempotence(main *topic) {
	var ids []int64
	slow := false
	c := check{area: Idempotence, name: "a producer id", key: kmsg.InitProducerID, serial: true, kafka: "no error, and an id that no other producer has"}
	p.report.Abilities.Idempotence = p.each(c, func(t *trial) error {
		by, err := t.newProducer(nil)
		if err != nil {
			slow = slow || found(err).lasted || found(err).silent
			return err
		}
		if slices.Contains(ids, by.id) {
			return wrong("it gives two producers the same id")
		}
		ids = append(ids, by.id)
		return nil
	})
	if a := &p.report.Abilities.Idempotence; a.Outcome != Works {
		if slow { // that may pass, so nobody should switch idempotence off for it
			a.Outcome = NotTested
		}
		return
	}
	var tp *topic
	var by producer
	p.once(check{area: Idempotence, name: "a retried write", key: kmsg.Produce, kafka: "the offset of the first attempt; the records are stored once"}, func(t *trial) (err error) {
		if main == nil {
			return untested(noTopic)
		}
		own, err := t.newTopic()
		if err != nil {
			return needed("creating a topic", err)
		}
		if by, err = t.newProducer(nil); err != nil {
			return needed("getting a producer id", err)
		}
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
		by.sequence = 100
		return refusedWith(t.produce(tp, t.newWrite(by), allReplicas), "it acknowledges the write, so a lost one goes unnoticed", kerr.OutOfOrderSequenceNumber)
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
		return wrong("the retry is acknowledged at offset %d, and the first attempt at %d", retry.offset, w.offset)
	}
	by := w.by
	by.sequence += perWrite
	next := t.newWrite(by)
	err := t.produce(tp, next, allReplicas)
	if err == nil && next.offset != w.end() {
		err = wrong("the write after the retry is at offset %d instead of %d", next.offset, w.end())
	}
	return err
}
