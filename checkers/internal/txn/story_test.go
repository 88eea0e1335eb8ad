package txn

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/coverage"
	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/history"
)

// txnStory builds a history of transactions, as the workload records one.
type txnStory struct {
	*judgetest.Story
	version int16 // of EndTxn
	client  string
	epoch   history.ProducerEpoch
	number  uint32
	logs    [3][]history.TxnSpan // what the final read will get
	high    [3]int64
	stuck   [3]int64 // by how much the last stable offset stays below the high watermark
	fetched *history.OffsetFetchOp
	metrics []*history.Metric
	open    bool // there is no final read
}

func output(n int32) history.TopicPartition {
	return history.TopicPartition{Topic: "out", Partition: n}
}

func inputAt(offset int64) history.PartitionOffset {
	return history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: "orders"}, Offset: offset}
}

// newTxnStory begins with a committed transaction that was read, T1.1, and an aborted one, T1.2.
func newTxnStory() *txnStory {
	s := &txnStory{Story: judgetest.NewStory(), version: 4, epoch: history.ProducerEpoch{ID: 7, Epoch: -1}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: s.Now, End: s.Now + int64(time.Hour)}}
	for _, kind := range []history.PayloadKind{history.KindTransaction, history.KindTxnRequest, history.KindTxnRead, history.KindStableOffsets, history.KindGroupEnd} {
		s.Run.Payloads = append(s.Run.Payloads, history.PayloadUse{Kind: kind})
	}
	s.start("txn-1.1")
	s.begin().write(0, 1).commit().show(0, 1).read(0, 1)
	s.begin().write(0, 1).abort()
	return s
}

func (s *txnStory) add(client string, p history.Payload) *history.Operation {
	return s.Op(history.Operation{Client: client, Node: 1, Tagged: history.Tag(p)})
}

func (s *txnStory) wait(d time.Duration) { s.Now += int64(d) }

// start initialises a process with the next epoch.
func (s *txnStory) start(client string) *history.TxnRequestOp {
	s.client, s.epoch.Epoch = client, s.epoch.Epoch+1
	r := &history.TxnRequestOp{
		Attempt:         history.Attempt{Request: history.RequestInitProducerID, Version: 5},
		TransactionalID: "txn-1", Sent: history.ProducerEpoch{ID: -1, Epoch: -1}, Granted: new(s.epoch),
	}
	s.add(client, r)
	return r
}

// built is a transaction of a story.
type built struct {
	*txnStory
	*history.TransactionOp
	by     string
	sent   history.ProducerEpoch
	invoke int64
	spans  []history.TxnSpan // of each write
}

func (s *txnStory) begin() *built {
	s.number++
	return &built{txnStory: s, by: s.client, sent: s.epoch, invoke: s.Tick(), TransactionOp: &history.TransactionOp{
		Txn: history.TxnID{Producer: 1, Number: s.number}, TransactionalID: "txn-1", Timeout: int64(10 * time.Second), Result: history.TxnAborted,
	}}
}

func (t *built) request(request history.Request, version int16) *history.Operation {
	return t.add(t.by, &history.TxnRequestOp{Attempt: history.Attempt{Request: request, Version: version}, TransactionalID: "txn-1", Txn: t.Txn, Sent: t.sent})
}

// write sends two records to each of the partitions.
func (t *built) write(partitions ...int32) *built {
	for _, p := range partitions {
		request(t.request(history.RequestProduce, 9)).Partitions = []history.TopicPartition{output(p)}
		first := int32(2 * len(t.Writes))
		t.Writes = append(t.Writes, history.TxnWrite{TopicPartition: output(p), Index: first, Count: 2, Outcome: history.OK})
		t.spans = append(t.spans, history.TxnSpan{Offset: t.high[p], Count: 2, Txn: t.Txn, Index: first, Producer: t.sent, Source: -1})
		t.high[p] += 3 // with a marker
	}
	return t
}

// copies begins a pipeline's transaction, which copies two input records.
func (s *txnStory) copies(from int64) *built {
	t := s.begin().write(0)
	t.Group, t.Offsets, t.spans[0].Source = "pipeline", []history.PartitionOffset{inputAt(from + 2)}, from
	return t
}

// end is one attempt of EndTxn, which the broker answers with a code.
func (t *built) end(commit bool, code int16) *history.Operation {
	op := t.request(history.RequestEndTxn, t.version)
	request(op).Commit, request(op).Code = commit, code
	if commit && t.CommitAsked == 0 {
		t.CommitAsked, t.Result = op.Invoke, history.TxnUnknown
	}
	switch {
	case code != 0:
		op.Outcome = history.Unknown
	case commit:
		t.Result = history.TxnCommitted
	}
	if code == 0 && t.version >= safeEndTxn {
		t.epoch.Epoch++
		request(op).Granted = new(t.epoch)
	}
	return op
}

// Codes of Kafka.
const notCoordinator, invalidTxnState, producerFenced = 16, 48, 90

func (t *built) record() *built {
	t.Op(history.Operation{Client: t.by, Node: -1, Invoke: t.invoke, Tagged: history.Tag(t.TransactionOp)})
	return t
}

func (t *built) commit() *built { t.end(true, 0); return t.record() }

func (t *built) abort() *built { t.end(false, 0); return t.record() }

func (t *built) unknown() *built { t.end(true, notCoordinator); return t.record() }

// hold keeps an EndTxn back. It is recorded when it is delivered.
func (t *built) hold(commit bool) (deliver func() *history.Operation) {
	op := t.end(commit, notCoordinator)
	return t.holdLast(op)
}

func (s *txnStory) holdLast(op *history.Operation) (deliver func() *history.Operation) {
	s.Ops = s.Ops[:len(s.Ops)-1]
	s.Faults = append(s.Faults, &history.Fault{ID: 5, Kind: chaos.RequestLate, Asked: op.Invoke})
	return func() *history.Operation {
		*op.Attempt() = history.Attempt{Request: op.Attempt().Request, Version: op.Attempt().Version, Fate: history.FateLate, Delivered: s.Tick()}
		op.Outcome, op.Complete = history.OK, 0
		return s.Op(*op)
	}
}

// show puts some of its writes, by their numbers, into the final read.
func (t *built) show(writes ...int) *built {
	for _, w := range writes {
		p := t.Writes[w].Partition
		t.logs[p] = append(t.logs[p], t.spans[w])
	}
	return t
}

// read gives some of its writes to the live reader.
func (t *built) read(writes ...int) *built {
	for _, w := range writes {
		t.add("reader-1", &history.TxnReadOp{TopicPartition: t.Writes[w].TopicPartition, Spans: []history.TxnSpan{t.spans[w]}})
	}
	return t
}

// fetch sets the answer to the final fetch of the pipeline's offsets.
func (s *txnStory) fetch(offset int64) {
	s.fetched = &history.OffsetFetchOp{
		Attempt: history.Attempt{Request: history.RequestOffsetFetch}, Group: "pipeline", Stable: true, Final: true,
		Offsets: []history.GroupOffset{{PartitionOffset: inputAt(offset), Outcome: history.OK}},
	}
}

func (s *txnStory) finalRead() {
	if s.fetched != nil {
		s.add("observer", s.fetched)
	}
	for p, log := range s.logs {
		if !s.open {
			s.add("final", &history.TxnReadOp{TopicPartition: output(int32(p)), Final: true, Spans: log})
			s.add("final", &history.TxnReadOp{TopicPartition: output(int32(p)), Final: true, End: true, Stable: s.high[p] - s.stuck[p], High: s.high[p]})
		}
	}
}

// ofTransactions are the checkers of this package.
var ofTransactions = []*judge.Entry{TxnAtomic, ReadCommitted, ProducersFenced, TxnHanging, ExactlyOnce}

// verdicts are theirs, and those of the others that read transactions or that they rely on.
func (s *txnStory) verdicts(storage *index.Storage) map[string]judge.Verdict {
	in := judge.NewIntake(&s.Run, index.NewBuilder(&s.Run, storage))
	f := judge.NewPanel(in, judge.Checkers(in.Shared, slices.Concat([]*judge.Entry{records.AckedRecords, liveness.ErrorsQuiet, coverage.Coverage}, ofTransactions)))
	for _, x := range s.Faults {
		f.Fault(x)
	}
	for _, op := range s.Ops {
		f.Operation(op)
	}
	for _, e := range s.Events {
		f.Event(e)
	}
	for _, m := range s.metrics {
		f.Metric(m)
	}
	out := map[string]judge.Verdict{}
	for _, v := range f.Verdicts(history.Notes{}) {
		out[v.Checker] = v
	}
	return out
}

// txnCase is a history, and what one checker must say of it.
type txnCase struct {
	name    string
	build   func(s *txnStory)
	outcome judge.Outcome
	reason  string
	kinds   []string
}

func txnHolds(name string, build func(*txnStory)) txnCase {
	return txnCase{name, build, judge.Holds, "", nil}
}

func txnOpen(name, reason string, build func(*txnStory)) txnCase {
	return txnCase{name, build, judge.Inconclusive, reason, nil}
}

func txnBroken(name, kind, reason string, build func(*txnStory)) txnCase {
	return txnCase{name, build, judge.Violated, reason, []string{kind}}
}

// judgeTxnCases judges each history in memory, and from small blocks of the temporary file.
func judgeTxnCases(t *testing.T, checker string, cases ...txnCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			s := newTxnStory()
			c.build(s)
			s.finalRead()
			kept, spilled := s.verdicts(nil)[checker], s.verdicts(&index.Storage{Block: 64})[checker]
			judgetest.Wants(t, kept, c.outcome, c.reason, c.kinds...)
			if !slices.EqualFunc(kept.Violations, spilled.Violations, func(a, b judge.Violation) bool { return slices.Equal(a.Evidence, b.Evidence) }) || kept.Reason != spilled.Reason {
				t.Errorf("in memory: %+v\nfrom the file: %+v", kept, spilled)
			}
		})
	}
}
