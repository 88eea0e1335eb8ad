package extremes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/extreme"
	"soak/internal/kafka/request"
)

// smallBatch is the size of most batches of the load.
const smallBatch = 100

// codecs is shortened by tests: zstd's decoder cannot live in virtual time.
var codecs = []int8{decompress.Gzip, decompress.Snappy, decompress.LZ4, decompress.Zstd}

// useRecords writes in each codec, and reads by offset and by time.
func (c *loadClient) useRecords(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	began := time.Now().UnixMilli()
	if err := c.write(ctx, l, smallBatch); err != nil {
		return err
	}
	for _, codec := range codecs {
		batch, sent := l.newBatch(smallBatch, noProducer)
		batch.Codec = codec
		if err := mayFail(c.produce(ctx, l, produceRequest(l, batch), sent)); err != nil {
			return err
		}
	}
	pause(ctx) // a segment may roll, or expire
	if err := c.write(ctx, l, smallBatch); err != nil {
		return err
	}
	for _, at := range []int64{request.Latest, began} {
		if err := c.tell(ctx, c.leaderOf(l.TopicPartition), request.ListOffsets(at, l.TopicPartition)); err != nil {
			return err
		}
	}
	return c.keepRecords(ctx, l)
}

// useIdempotence sends a batch twice, with a pause between.
func (c *loadClient) useIdempotence(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	resp, err := c.ask(ctx, c.anyBroker, request.InitIdempotent())
	if err != nil {
		return err
	}
	batch, sent := l.newBatch(smallBatch, request.ReadInitProducerID(resp))
	req := produceRequest(l, batch)
	if err := c.produce(ctx, l, req, sent); err != nil {
		return err
	}
	first := sent.offset
	pause(ctx)
	if err := c.produce(ctx, l, req, sent); err != nil {
		return err
	}
	mayRepeat := l.mayExpire || c.givesUp(extreme.KeepsProducers)
	if sent.offset != first && !mayRepeat {
		return wrongData.seen("idempotence", "a repeated batch of an idempotent producer is stored twice").in("BaseOffset")
	}
	return c.keepRecords(ctx, l)
}

// useBatchSizes writes batches around each limit. Those that are acknowledged must stay.
func (c *loadClient) useBatchSizes(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers())
	if err != nil {
		return err
	}
	if err := c.writeAroundLimits(ctx, l); err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

// writeAroundLimits ends with a small batch, which a refused one must not keep out.
func (c *loadClient) writeAroundLimits(ctx context.Context, l *writtenTopic) error {
	if err := c.write(ctx, l, smallBatch); err != nil {
		return err
	}
	leader, err := c.leaderOf(l.TopicPartition)(ctx)
	if err != nil {
		return c.write(ctx, l, smallBatch)
	}
	for _, size := range c.sizesAroundLimits() {
		batch, sent := l.newBatch(size, noProducer)
		resp, err := c.send(ctx, leader, produceRequest(l, batch)) // a limit may close the connection
		if mayFail(err) != nil {
			return err
		}
		result, _ := request.ReadProduce(resp).Sole()
		sent.offset, sent.mustStay = result.BaseOffset, err == nil
	}
	return c.write(ctx, l, smallBatch)
}

// compactedSoon makes the cleaner work on a topic within a trial.
func compactedSoon() map[string]string {
	return map[string]string{
		"cleanup.policy":            "compact",
		"segment.ms":                fmt.Sprint(shortPeriod.Milliseconds()),
		"min.cleanable.dirty.ratio": "0.01",
	}
}

func (c *loadClient) useCompaction(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers(), request.SortedConfigs(compactedSoon())...)
	if err != nil {
		return err
	}
	if err := c.overwrite(ctx, l); err != nil {
		return err
	}
	return c.keepRecords(ctx, l)
}

// useCleaner waits until compaction has removed an overwritten record. Many values rightly keep it
// from that, so it runs only where none applies.
func (c *loadClient) useCleaner(ctx context.Context) error {
	if !c.strict {
		return nil
	}
	return c.awaitCompaction(ctx, c.nodes.Brokers())
}

func (c *loadClient) awaitCompaction(ctx context.Context, replicas []int32) error {
	l, err := c.createTopic(ctx, replicas, request.SortedConfigs(compactedSoon())...)
	if err != nil {
		return err
	}
	if err := c.overwrite(ctx, l); err != nil {
		return err
	}
	overwritten := l.records[1]
	return c.retry(ctx, func() error {
		leader, err := c.leaderOf(l.TopicPartition)(ctx)
		if err != nil {
			return err
		}
		read, _, err := c.fetch(ctx, leader, l, overwritten.offset)
		if err == nil && slices.ContainsFunc(read, overwritten.is) {
			return notYet("an overwritten record stays")
		}
		return err
	})
}

// overwrite writes some new keys, and one key again and again, over several segments.
func (c *loadClient) overwrite(ctx context.Context, l *writtenTopic) error {
	const rounds = 3
	previous := &sentRecord{}
	for range rounds {
		if err := c.write(ctx, l, smallBatch); err != nil {
			return err
		}
		batch, sent := l.newBatch(smallBatch, noProducer)
		sent.key = []byte("again")
		batch.Records[0].Key = sent.key
		previous.mustStay = false
		previous = sent
		if err := c.produce(ctx, l, produceRequest(l, batch), sent); err != nil {
			return err
		}
		pause(ctx)
	}
	return nil
}

// useTopicChanges takes a topic with the server's defaults through its whole life.
func (c *loadClient) useTopicChanges(ctx context.Context) error {
	const serversDefault = -1
	l, err := c.create(ctx, request.NewTopic(c.newName("t"), serversDefault, serversDefault))
	if err != nil {
		return err
	}
	for range 2 {
		if err := c.write(ctx, l, smallBatch); err != nil {
			return err
		}
	}
	l.records[0].mustStay = false
	cut := history.PartitionOffset{TopicPartition: l.TopicPartition, Offset: l.records[1].offset}
	if err := c.tell(ctx, c.leaderOf(l.TopicPartition), request.DeleteRecords(serverWaitMillis, cut)); err != nil {
		return err
	}
	const grown = 3 // refused if the topic has so many by default
	err = c.tell(ctx, c.anyBroker, request.CreatePartitions(serverWaitMillis, l.Topic, grown))
	if mayFail(err) != nil {
		return err
	}
	if err := c.verify(ctx, l); err != nil {
		return err
	}
	req := request.DeleteTopics(serverWaitMillis, l.Topic)
	return c.retry(ctx, func() error {
		broker, _ := c.anyBroker(ctx)
		_, err := c.send(ctx, broker, req)
		if errors.Is(err, kerr.UnknownTopicOrPartition) { // an earlier try has deleted it
			return nil
		}
		return err
	})
}

// tieredSoon makes a topic's segments leave the local disk within a trial.
func tieredSoon() map[string]string {
	return map[string]string{
		"remote.storage.enable": "true",
		"local.retention.ms":    "1",
		"segment.ms":            fmt.Sprint(shortPeriod.Milliseconds()),
	}
}

// useTieredStorage reads records that only the remote store has.
func (c *loadClient) useTieredStorage(ctx context.Context) error {
	l, err := c.createTopic(ctx, c.nodes.Brokers(), request.SortedConfigs(tieredSoon())...)
	if err != nil {
		return err
	}
	l.keepsAll = true
	if err := c.overwrite(ctx, l); err != nil {
		return err
	}
	c.patience = c.strictPatience() // the store's own metadata loads slowly
	uploaded := c.retry(ctx, func() error {
		leader, err := c.leaderOf(l.TopicPartition)(ctx)
		if err != nil {
			return err
		}
		local, err := c.listOffset(ctx, leader, l, request.EarliestLocal)
		if err == nil && local <= 0 {
			return notYet("no segment has left the local disk")
		}
		return err
	})
	return errors.Join(c.keepRecords(ctx, l), uploaded)
}

// sendGarbled sends requests that the server must refuse. Together they are larger than each limit,
// so that a server which does not release their memory runs out of it.
func (c *loadClient) sendGarbled(ctx context.Context, broker int32) {
	const usualSize, leastSize, partsOfLimit = 10_000, 256, 4
	sizes := []int{usualSize}
	for _, size := range c.sizesAroundLimits() {
		if size >= leastSize && size < mostBatch {
			sizes = append(sizes, size/partsOfLimit&^(leastSize-1))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, c.patience)
	defer cancel()
	for _, size := range slices.Compact(sizes) {
		zeros, ones := make([]byte, size), bytes.Repeat([]byte{math.MaxUint8}, size)
		garbled := []kmsg.Request{
			request.Garbled(kmsg.Metadata, math.MaxInt16, zeros), // an unknown version
			request.Garbled(math.MaxInt16, 0, zeros),             // an unknown request
			request.Garbled(kmsg.FindCoordinator, 1, ones),       // a null key, and extra bytes
			request.Garbled(kmsg.ApiVersions, math.MaxInt16, zeros),
		}
		for _, req := range slices.Repeat(garbled, partsOfLimit+1) {
			if ctx.Err() != nil {
				return
			}
			_, _ = c.exchange(ctx, broker, req) // any response is lawful, and so is none
			c.disconnect(broker)
		}
	}
}
