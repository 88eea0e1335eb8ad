package extremes

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// writtenTopic is what was written to the first partition of a topic.
type writtenTopic struct {
	history.TopicPartition
	records []*sentRecord
	// mayExpire says that retention may delete the oldest records.
	mayExpire bool
	keepsAll  bool     // it is not compacted, and nobody deletes its records
	writer    string   // tells these records from those of other clients
	unended   []string // transactional ids that may have an open transaction
}

// sentRecord is the one record of a batch.
type sentRecord struct {
	key, value []byte
	offset     int64
	mustStay   bool // it was acknowledged, and nothing has made it void
	aborted    bool
	overwrites *sentRecord // the one before it with its key; may be nil
}

var noProducer = history.ProducerEpoch{ID: -1, Epoch: -1}

// errLogEndsEarly is lawful for a moment: a new leader's high watermark may lag.
var errLogEndsEarly = notYet("the log ends before an acknowledged record")

var errTiersNotLoaded = notYet("the remote store's metadata is not loaded")

// createTopic makes a topic with one partition on these brokers. A server that places replicas
// itself gets only their number.
func (c *loadClient) createTopic(
	ctx context.Context, replicas []int32, configs ...request.TopicConfig,
) (*writtenTopic, error) {
	l, err := c.create(ctx, request.NewPlacedTopic(c.newName("t"), [][]int32{replicas}, configs...))
	for _, count := range []int{len(replicas), 1} {
		if !isRefusal(err) || errors.Is(err, kerr.InvalidConfig) {
			break
		}
		l, err = c.create(ctx, request.NewTopic(c.newName("t"), 1, int16(count), configs...))
	}
	return l, err
}

func (c *loadClient) create(ctx context.Context, spec request.TopicSpec) (*writtenTopic, error) {
	err := c.tell(ctx, c.anyBroker, request.CreateTopics(serverWaitMillis, spec))
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) { // an earlier try has made it
		return nil, err
	}
	return &writtenTopic{
		TopicPartition: history.TopicPartition{Topic: spec.Topic},
		mayExpire:      c.givesUp(extreme.KeepsRecords),
	}, nil
}

// newBatch makes a batch of about this size with one new record. Without compression the size is
// exact, unless it is below that of the smallest batch. The value cannot be compressed.
func (l *writtenTopic) newBatch(size int, by history.ProducerEpoch) (request.Batch, *sentRecord) {
	const leastValue = 8 // so that no two values are the same
	serial := fmt.Sprint(l.writer, len(l.records))
	random := rand.NewChaCha8(sha256.Sum256([]byte(serial)))
	noise := make([]byte, size+leastValue)
	_, _ = random.Read(noise) // it never fails
	record := kmsg.Record{Key: []byte("k" + serial), Value: noise[:size]}
	record.Headers = []kmsg.Header{{Key: "h"}}
	batch := request.Batch{
		By:       by,
		Millis:   time.Now().UnixMilli(),
		Records:  []kmsg.Record{record},
		Compress: decompress.Stored,
	}
	for range 2 { // a shorter value may have shorter length fields
		excess := len(batch.Encode()) - size
		batch.Records[0].Value = noise[:max(leastValue, len(batch.Records[0].Value)-excess)]
	}
	sent := &sentRecord{key: record.Key, value: batch.Records[0].Value}
	l.records = append(l.records, sent)
	return batch, sent
}

// write appends a batch of a size, with retries.
func (c *loadClient) write(ctx context.Context, l *writtenTopic, size int) error {
	batch, sent := l.newBatch(size, noProducer)
	return c.produce(ctx, l, produceRequest(l, batch), sent)
}

func produceRequest(l *writtenTopic, batch request.Batch) *kmsg.ProduceRequest {
	req := request.Produce(l.TopicPartition, batch.Encode())
	req.TimeoutMillis = serverWaitMillis
	return req
}

// produce sends a request with retries, and notes the record's offset.
func (c *loadClient) produce(ctx context.Context, l *writtenTopic, req *kmsg.ProduceRequest, r *sentRecord) error {
	resp, err := c.ask(ctx, c.leaderOf(l.TopicPartition), req)
	if err != nil {
		return err
	}
	result, _ := request.ReadProduce(resp).Sole()
	r.offset, r.mustStay = result.BaseOffset, true
	return nil
}

// verify reads the partition as a read_committed consumer, and compares it with what was written.
func (c *loadClient) verify(ctx context.Context, l *writtenTopic) error {
	if c.isLoadingTiers() { // one read must come after that
		defer func(before time.Duration) { c.patience = before }(c.patience)
		c.patience += c.strictPatience()
	}
	if err := c.endTransactions(ctx, l); err != nil {
		return err
	}
	err := c.retry(ctx, func() error { return c.readOnce(ctx, l) })
	if errors.Is(err, errLogEndsEarly) && c.strict {
		return shortLog.seen("records", "the log ends before an acknowledged record")
	}
	return err
}

func (c *loadClient) readOnce(ctx context.Context, l *writtenTopic) error {
	leader, err := c.leaderOf(l.TopicPartition)(ctx)
	if err != nil {
		return err
	}
	next, err := c.listOffset(ctx, leader, l, request.Earliest)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(l.records), func(r *sentRecord) bool {
		return !r.mustStay || l.mayExpire && r.offset < next
	})
	var all []*kgo.Record
	for len(missing) > 0 {
		if slices.ContainsFunc(missing, func(r *sentRecord) bool { return r.offset < next }) {
			return lostData.seen("records", "an acknowledged record is gone")
		}
		var read []*kgo.Record
		read, next, err = c.fetch(ctx, leader, l, next)
		if err != nil {
			return err
		}
		all = append(all, read...)
		for _, got := range read {
			if err := l.check(got); err != nil {
				return err
			}
			missing = slices.DeleteFunc(missing, func(r *sentRecord) bool {
				return r.offset == got.Offset && r.is(got)
			})
		}
	}
	if !c.mayLookUp(l) {
		return nil
	}
	return c.lookUpTimes(ctx, leader, l, all)
}

func (r *sentRecord) is(got *kgo.Record) bool {
	return bytes.Equal(r.key, got.Key) && bytes.Equal(r.value, got.Value)
}

// check refuses a record that no consumer may see.
func (l *writtenTopic) check(got *kgo.Record) error {
	at := slices.IndexFunc(l.records, func(r *sentRecord) bool { return r.is(got) })
	if at < 0 {
		return wrongData.seen("records", "Fetch returns a record that nobody wrote")
	}
	if l.records[at].aborted {
		return wrongData.seen("transactions", "read_committed returns an aborted record")
	}
	return nil
}

func (c *loadClient) listOffset(ctx context.Context, leader int32, l *writtenTopic, at int64) (int64, error) {
	resp, err := c.send(ctx, leader, request.ListOffsets(at, l.TopicPartition))
	result, _ := request.ReadListOffsets(resp).Sole()
	return result.Offset, err
}

// fetch returns some records from an offset on, and a higher offset to go on from.
func (c *loadClient) fetch(
	ctx context.Context, leader int32, l *writtenTopic, from int64,
) (read []*kgo.Record, next int64, err error) {
	const mostBytes, waitMillis = 4 << 20, 200
	req := request.Fetch(mostBytes)
	req.IsolationLevel = request.ReadCommitted
	req.MinBytes, req.MaxWaitMillis = 1, waitMillis
	request.AddToFetch(req, l.TopicPartition, from, mostBytes)
	resp, err := c.send(ctx, leader, req)
	if mayFail(err) != nil && c.isLoadingTiers() {
		return nil, from, errTiersNotLoaded
	}
	if errors.Is(err, kerr.OffsetOutOfRange) { // the log's start may just have moved
		return nil, from, notYetError{err}
	}
	if err != nil {
		return nil, from, err
	}
	result, _ := request.ReadFetch(resp).Sole()
	options := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadCommitted()}
	decoded, next := kgo.ProcessFetchPartition(options, &result, decompress.Franz{}, nil)
	switch {
	case decoded.Err != nil:
		return nil, from, wrongData.seen("records", "Fetch returns a damaged batch: %v", decoded.Err).titled("Fetch returns a damaged batch")
	case next > from:
		return decoded.Records, next, nil
	case result.HighWatermark <= from:
		return nil, from, errLogEndsEarly
	}
	return nil, from, notYet("Fetch returns nothing below the high watermark")
}
