package probe

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
	"soak/protocol/internal/show"
)

// firstCurrent are the versions from which a request belongs to the current transaction protocol
// (KIP-890). One transaction must not mix the two.
var firstCurrent = map[kmsg.Key]int16{kmsg.Produce: 12, kmsg.TxnOffsetCommit: 5, kmsg.EndTxn: clientprotocol.OlderEndTxn + 1}

// The probe's transactional ids, after the prefix.
const (
	recordsID = "probe-records"
	offsetsID = "probe-offsets"
)

// transaction is an open one.
type transaction struct {
	*trial
	coordinated
	by          producer
	initialized *sentRequest // which gave the producer its epoch
	current     bool         // its protocol, in which partitions and groups join by their first write
}

// speaksCurrent reports whether clients use the current protocol with this server.
func (p *prober) speaksCurrent() bool {
	return p.survey.CurrentTransactions() && p.versions(kmsg.EndTxn, firstCurrent[kmsg.EndTxn]) != nil && p.versions(kmsg.Produce, firstCurrent[kmsg.Produce]) != nil
}

// open begins a transaction with a new epoch, in the protocol of the request under test.
func (t *trial) open(id string) (*transaction, error) {
	x := &transaction{trial: t, coordinated: coordinated{id, request.OfTransaction}}
	if first, differs := firstCurrent[t.check.key]; t.version == anyVersion {
		x.current = t.speaksCurrent() && differs
	} else if x.current = differs && t.version >= first; x.current && !t.speaksCurrent() {
		return nil, unoffered("the version needs transaction.version=2, which is not finalized")
	}
	for key, first := range firstCurrent {
		if x.current {
			t.within[key] = since(first)
		} else {
			t.within[key] = span{t.within[key].min, first - 1}
		}
	}
	t.made.open.add(id)
	var err error
	x.by, err = t.newProducer(&id)
	x.initialized = t.sent
	return x, needed("getting a producer id", err)
}

func (x *transaction) addPartition(tp *topic) error {
	req := request.AddPartitionsToTxn(x.name, x.by.identity(), tp.name, tp.partition)
	resp, err := ask[*kmsg.AddPartitionsToTxnResponse](x.trial, x.route, req)
	if err == nil && (len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1) {
		return wrong(otherPartition).about("Partitions")
	}
	return err
}

func (x *transaction) write(tp *topic) (*write, error) {
	if !x.current {
		if err := x.addPartition(tp); err != nil {
			return nil, err
		}
	}
	w := x.newWrite(x.by)
	return w, x.produce(tp, w, allReplicas)
}

func (x *transaction) commitOffset(m *member, offset int64) error {
	if !x.current {
		add := request.AddOffsetsToTxn(x.name, x.by.identity(), m.name)
		if _, err := ask[*kmsg.AddOffsetsToTxnResponse](x.trial, x.route, add); err != nil {
			return err
		}
	}
	at := history.PartitionOffset{TopicPartition: m.topic.first(), Offset: offset}
	req := request.TxnOffsetCommit(x.name, x.by.identity(), request.NonMember(m.name), new(""), at)
	req.Topics[0].TopicID = m.topic.id
	resp, err := ask[*kmsg.TxnOffsetCommitResponse](x.trial, m.route, req)
	if err == nil && (len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1) {
		return wrong(otherPartition).about("Partitions")
	}
	return err
}

func (x *transaction) end(commit bool) error {
	req := request.EndTxn(x.name, x.by.identity(), commit)
	resp, err := ask[*kmsg.EndTxnResponse](x.trial, x.route, req)
	if err != nil {
		return err
	}
	x.made.open.forget(x.name)
	if x.current && resp.ProducerID == x.by.id && resp.ProducerEpoch <= x.by.epoch {
		given := fieldOf{x.initialized, "ProducerEpoch", int64(resp.ProducerEpoch - x.by.epoch)}
		return wrong("the producer's epoch does not rise").about("ProducerEpoch").whereKafka(isNot(gotest.Path{"ProducerEpoch"}, given))
	}
	return nil
}

func (p *prober) checkTransactions(main *topic) {
	c := check{area: Transactions, name: "a transactional id", key: kmsg.InitProducerID, aside: true, kafka: "a coordinator, which gives a producer id"}
	ability := &p.report.Abilities.Transactions
	if err := p.lacking(kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.EndTxn); err != nil || p.short {
		*ability = p.conclude(c, err)
		return
	}
	if !p.needs(c) {
		return
	}
	// No request removes a transactional id, so the checks share two, and take turns.
	id := p.Prefix + recordsID
	f := p.attempt(c, anyVersion, func(t *trial) error {
		_, err := t.newProducer(&id)
		return err
	})
	if *ability = (Ability{f.outcome, f.why}); !p.passed(c, *ability) {
		return
	}
	if !p.Disposable {
		p.note("transactional ids cannot be deleted; those that begin with %s expire by themselves", p.Prefix)
	}
	if main == nil {
		p.skip(noTopic, kmsg.CreateTopics.Name(), Transactions)
		return
	}
	together(
		func() { p.checkTransactionalRecords(id) },
		func() { p.checkTransactionalOffsets(p.Prefix+offsetsID, main) },
	)
}

func (p *prober) checkTransactionalRecords(id string) {
	commits := check{area: Transactions, name: "a commit", key: kmsg.EndTxn, serial: true, kafka: "no error; read_committed then gives the records"}
	adding := check{area: Transactions, name: "adding a partition", key: kmsg.AddPartitionsToTxn, serial: true, kafka: "no error; the partition then takes the transaction's records"}
	if !p.needs(adding) {
		return
	}
	tp, err := p.begin(check{}, anyVersion).newTopic()
	if err != nil {
		p.conclude(commits, needed("creating a topic", err))
		return
	}
	// written runs the rest of a check on an open transaction with one write.
	written := func(rest func(*transaction, *write) error) func(*trial) error {
		return func(t *trial) error {
			x, err := t.open(id)
			if err != nil {
				return err
			}
			w, err := x.write(tp)
			if err != nil {
				return err
			}
			return rest(x, w)
		}
	}
	ended := false
	commit := written(func(x *transaction, w *write) error {
		if err := x.end(true); err != nil {
			return err
		}
		ended = true
		records, err := x.readTo(tp, w.offset, w.end(), committed)
		return cmp.Or(err, x.holds(records, w, 0))
	})
	p.each(adding,
		written(func(x *transaction, _ *write) error {
			x.end(false) // it has its own check
			return nil
		}))
	// Where only the read is wrong, the other checks still have transactions to look at.
	a := p.each(commits, commit)
	if (!ended || a.Outcome != Wrong) && !p.passed(commits, a) {
		return
	}
	p.once(check{area: Transactions, name: "an open transaction, and its abort", key: kmsg.EndTxn, kafka: "read_committed never gives the records"},
		written(func(x *transaction, w *write) error { return x.hidden(tp, w) }))
	p.once(check{area: Transactions, name: "a producer that was replaced", key: kmsg.EndTxn, kafka: "PRODUCER_FENCED, or INVALID_PRODUCER_EPOCH before version 2"},
		written(func(x *transaction, _ *write) error {
			if _, err := x.newProducer(&id); err != nil {
				return err
			}
			x.made.open.forget(id)
			return refusedWith(x.end(true), "it acknowledges the old producer's commit", kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidProducerIDMapping, kerr.InvalidTxnState)
		}))
	p.once(check{area: Transactions, name: "the records of a replaced producer", key: kmsg.EndTxn, kafka: "they are aborted, so read_committed gives only those of its successor"},
		written(func(x *transaction, w *write) error { return x.replaced(tp, w, a.Outcome == Works) }))
	if a.Outcome == Works {
		p.checkTransactionOnTwoLeaders(id)
	}
}

// replaced has a successor commit a transaction of its own, which must not take this one's write.
func (x *transaction) replaced(tp *topic, old *write, commitsShow bool) error {
	next, err := x.open(x.name)
	if err != nil {
		return err
	}
	w, err := next.write(tp)
	if err != nil {
		return err
	}
	if err := next.end(true); err != nil {
		return err
	}
	records, err := x.readTo(tp, old.offset, w.end(), committed)
	if slices.ContainsFunc(records, func(r *kgo.Record) bool { return string(r.Value) == old.value(0) }) {
		return wrong("read_committed gives them, although nobody has committed them").
			inField(kmsg.Fetch, "Records", clientharm.Extra).at(old.offset).
			whereKafka(isNot(consumed(0, "Value"), old.value(0)))
	}
	if !commitsShow { // the check of commits has reported that
		return needed("reading", err)
	}
	return cmp.Or(err, x.holds(records, w, 0))
}

// hidden aborts the transaction. Its write must not show before that, nor after.
func (x *transaction) hidden(tp *topic, w *write) error {
	if err := x.hiddenWhileOpen(tp, w); err != nil {
		return err
	}
	if err := x.end(false); err != nil {
		return err
	}
	records, err := x.readTo(tp, w.offset, w.end(), committed)
	if len(records) > 0 {
		return wrong("read_committed gives the records of an aborted transaction").
			inField(kmsg.Fetch, "Records", clientharm.Extra).at(w.offset).
			whereKafka(counts(consumed(), 0))
	}
	if f := found(err); f.outcome == Wrong && f.lasted && f.field != nil && !f.vanished {
		return x.staysBeforeAbort(tp, w)
	}
	return err
}

// hiddenWhileOpen is nil if read_committed gives no record from the open transaction's write on.
func (x *transaction) hiddenWhileOpen(tp *topic, w *write) error {
	got, err := x.fetch(tp, w.offset, committed)
	if err == nil && len(got.records) > 0 {
		return wrong("read_committed gives the records of an open transaction").
			inField(kmsg.Fetch, "Records", clientharm.Extra).whereKafka(counts(consumed(), 0))
	}
	return err
}

// staysBeforeAbort judges a server whose Fetch never passes an aborted write. No record is missing
// for that, so the harm depends on whether a consumer gets the next one.
func (x *transaction) staysBeforeAbort(tp *topic, aborted *write) error {
	next := x.newWrite(anonymous)
	if err := x.produce(tp, next, allReplicas); err != nil {
		return needed("writing after the abort", err)
	}
	err := x.poll(func() error {
		got, err := x.fetch(tp, aborted.offset, committed)
		if err == nil && got.next < next.end() {
			return passing("read_committed does not get past an aborted transaction").
				inField(kmsg.Fetch, "Progress", clientharm.Missing).whereKafka(givesRecords)
		}
		return err
	})
	if err != nil {
		return err
	}
	return wrong("read_committed passes an aborted transaction only after the next write").
		blames(kmsg.Fetch, "Progress", show.StaysBeforeAbort).so(clientharm.OfDroppedAborts())
}

func (p *prober) checkTransactionalOffsets(id string, main *topic) {
	const kafka = "no error; OffsetFetch gives the offset after the transaction's commit, and not before"
	adding := check{area: Transactions, name: "adding a group", key: kmsg.AddOffsetsToTxn, serial: true, kafka: kafka}
	if err := p.lacking(kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.OffsetFetch); err != nil {
		p.conclude(adding, err)
		return
	}
	if old := p.survey.OldFormat(nil); old != "" { // Kafka then never answers TxnOffsetCommit
		p.conclude(adding, untested("with %s, no transaction can commit an offset", old))
		return
	}
	commit := func(t *trial) error {
		x, err := t.open(id)
		if err != nil {
			return err
		}
		m := p.newGroup(main)
		p.made.groups.add(m)
		if err := x.commitOffset(m, 1); err != nil {
			return err
		}
		if err := x.wantCommitted(m, none); err != nil {
			return err
		}
		if err := x.end(true); err != nil {
			return needed("the transaction's commit", err)
		}
		return t.poll(func() error {
			err := x.wantCommitted(m, 1)
			if found(err).otherOffset { // the marker follows the response
				found(err).passing = true
			}
			return err
		})
	}
	p.each(check{area: Transactions, name: "committing an offset", key: kmsg.TxnOffsetCommit, serial: true, kafka: kafka}, commit)
	p.each(adding, commit)
}
