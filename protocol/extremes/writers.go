package extremes

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// writerKind is what a producer promises.
type writerKind int

const (
	plainWriter writerKind = iota
	idempotentWriter
	olderTransactions
	newerTransactions
)

// writerKinds are those that the server has.
func (c *loadClient) writerKinds() []writerKind {
	kinds := []writerKind{plainWriter}
	for _, p := range []struct {
		kind    writerKind
		part    string
		offered func(*attempt) bool
	}{
		{idempotentWriter, partIdempotence, serves(kmsg.InitProducerID)},
		{olderTransactions, partTransactions, serves(kmsg.EndTxn)},
		{newerTransactions, partNewerTransactions, hasNewerTransactions},
	} {
		if p.offered(c.attempt) && !slices.Contains(c.Without, p.part) {
			kinds = append(kinds, p.kind)
		}
	}
	return kinds
}

// drawnWriter is one of the producers that write to a partition at once. It has a writtenTopic of
// its own, with only its records.
type drawnWriter struct {
	transactionalProducer
	kind    writerKind
	last    *sentRecord   // whose key it may use again
	pending []*sentRecord // of its open transaction
}

// writeDrawn adds the records of a few drawn writers to a topic.
func (c *loadClient) writeDrawn(ctx context.Context, l *writtenTopic) error {
	writers := make([]*drawnWriter, 1+c.random.IntN(mostAtOnce))
	err := c.atOnce(len(writers), func(other *loadClient, number int) error {
		own := &writtenTopic{TopicPartition: l.TopicPartition, keepsAll: l.keepsAll}
		own.writer = fmt.Sprint(len(l.records), "-", number, "-")
		w := &drawnWriter{kind: pick(other.random, other.writerKinds()...)}
		w.transactionalProducer = transactionalProducer{loadClient: other, writtenTopic: own, by: noProducer}
		writers[number] = w
		return w.run(ctx)
	})
	for _, w := range writers {
		l.records = append(l.records, w.records...)
		if w.id != "" && w.by != noProducer && err != nil {
			l.unended = append(l.unended, w.id)
		}
	}
	return err
}

func (w *drawnWriter) run(ctx context.Context) error {
	const leastBatches, mostBatches = 2, 6
	if err := w.begin(ctx); err != nil {
		return err
	}
	pausesBefore := w.random.IntN(mostBatches)
	for number := range leastBatches + w.random.IntN(mostBatches-leastBatches+1) {
		if number == pausesBefore { // a segment may roll, or a producer expire
			pause(ctx)
		}
		if err := w.writeBatch(ctx); err != nil {
			return err
		}
		if w.oneIn(2) {
			if err := w.endTransaction(ctx); err != nil {
				return err
			}
		}
	}
	return w.endTransaction(ctx)
}

func (w *drawnWriter) begin(ctx context.Context) error {
	if w.kind == plainWriter {
		return nil
	}
	to, req := brokerFinder(w.anyBroker), request.InitIdempotent()
	if w.kind != idempotentWriter {
		w.id, w.newer = w.newName("txn")+w.nameStyle().ofOthers, w.kind == newerTransactions
		to, req = w.coordinator(), request.InitProducerID(w.id, transactionTimeout)
	}
	resp, err := w.ask(ctx, to, req)
	if err == nil {
		w.by = request.ReadInitProducerID(resp)
	}
	return err
}

// drawBatch fills the key and the headers with random bytes.
func (w *drawnWriter) drawBatch(by history.ProducerEpoch) (request.Batch, *sentRecord) {
	const severalKiB, mostHeaders = 5000, 3
	batch, sent := w.newBatch(pick(w.random, smallBatch, smallBatch, severalKiB), by)
	sent.key = append(sent.key, w.randomBytes()...)
	if w.oneIn(3) && w.last != nil {
		sent.key = w.last.key
		if w.mayCompact(w.writtenTopic) {
			sent.overwrites = w.last
		}
	}
	w.last = sent
	record := &batch.Records[0]
	record.Key, record.Headers = sent.key, nil
	for range w.random.IntN(mostHeaders + 1) {
		header := kmsg.Header{Key: pick(w.random, "", "h", "ä"), Value: pick(w.random, nil, w.randomBytes())}
		record.Headers = append(record.Headers, header)
	}
	if w.oneIn(2) {
		batch.Codec = pick(w.random, codecs...)
	}
	return batch, sent
}

func (w *drawnWriter) randomBytes() []byte {
	const most = 20
	random := make([]byte, w.random.IntN(most+1))
	for i := range random {
		random[i] = byte(w.random.Uint32())
	}
	return random
}

func (w *drawnWriter) writeBatch(ctx context.Context) error {
	batch, sent := w.drawBatch(w.by)
	if w.id != "" {
		err := w.writeInTransaction(ctx, batch, sent)
		sent.mustStay, sent.aborted = false, true // until a commit is sent
		w.pending = append(w.pending, sent)
		return err
	}
	batch.Sequence = w.sequence
	w.sequence++
	sent.mayBeVisible()
	return w.produce(ctx, w.writtenTopic, produceRequest(w.writtenTopic, batch), sent)
}

func (w *drawnWriter) endTransaction(ctx context.Context) error {
	pending, commits := w.pending, !w.oneIn(3)
	w.pending = nil
	if len(pending) == 0 {
		return nil
	}
	if !commits {
		return w.end(ctx, false)
	}
	err := w.end(ctx, true)
	for _, r := range pending {
		r.mustStay = err == nil
		r.mayBeVisible()
	}
	return err
}

// mayBeVisible lets compaction remove the earlier records of its key. An aborted one must not.
func (r *sentRecord) mayBeVisible() {
	r.aborted = false
	for old := r.overwrites; old != nil; old = old.overwrites {
		old.mustStay = false
	}
}

// endTransactions aborts those of writers that have failed, as they would hold a consumer up.
func (c *loadClient) endTransactions(ctx context.Context, l *writtenTopic) error {
	for len(l.unended) > 0 {
		id := l.unended[0]
		req := request.InitProducerID(id, shortPeriod)
		if err := c.tell(ctx, c.coordinatorOf(request.OfTransaction, id), req); err != nil {
			return err
		}
		l.unended = l.unended[1:]
	}
	return nil
}
