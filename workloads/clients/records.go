package clients

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/workload"
)

// This file writes the input, and reads both topics back. A copy has the key, the headers and the
// partition of its input. Its value is its group's tag, a space, and the input's value.

const (
	partitions = 3
	// readLimit outlasts the timeout of a transaction that a killed program has left open.
	readLimit = 18 * time.Second
	// mostBuffered is more than a minute of input. Beyond it, an outage gets no further input.
	mostBuffered = 1000
)

// topicPair names the workload's topics.
type topicPair struct{ input, output string }

func inputRecord(topic string, number int32) *kgo.Record {
	text := strconv.Itoa(int(number))
	return &kgo.Record{
		Topic: topic, Partition: number % partitions, Key: []byte("key " + text), Value: []byte(text),
		Headers: []kgo.RecordHeader{{Key: "number", Value: []byte(text)}, {Key: "trace", Value: []byte("soak")}},
	}
}

// inputWriter numbers its records from 1. One goroutine uses it.
type inputWriter struct {
	client *kgo.Client
	topic  string
	last   int32
}

func newInputWriter(env *workload.Env, topic string, isIdempotent bool) (*inputWriter, error) {
	options := []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1)}
	if !isIdempotent {
		options = append(options, kgo.DisableIdempotentWrite())
	}
	client, err := env.NewClient(options...)
	return &inputWriter{client: client, topic: topic}, err
}

func (w *inputWriter) nextRound() (round []*kgo.Record) {
	for range partitions {
		w.last++
		round = append(round, inputRecord(w.topic, w.last))
	}
	return round
}

// writeRound does not wait for the outcome: the final read shows what the input has.
func (w *inputWriter) writeRound() {
	if w.client.BufferedProduceRecords() >= mostBuffered {
		return
	}
	for _, r := range w.nextRound() {
		w.client.Produce(context.Background(), r, nil)
	}
}

// writeLastRound returns the number of its last record, once all of them are acknowledged.
func (w *inputWriter) writeLastRound(ctx context.Context) (last int32, err error) {
	round, done := w.nextRound(), make(chan error, 1)
	go func() { done <- w.client.ProduceSync(context.Background(), round...).FirstErr() }()
	select {
	case err = <-done:
	case <-ctx.Done(): // franz-go never gives up a write that it has sent
		err = ctx.Err()
	}
	return w.last, err
}

// topicContents is what both topics have, with read_committed.
type topicContents struct {
	input  recordCounts
	copies map[string]recordCounts // by the tag of their group
	damage map[string]string       // the same
}

func (a *actor) readTopics(ctx context.Context) (topicContents, error) {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	logs := topicContents{input: recordCounts{}, copies: map[string]recordCounts{}, damage: map[string]string{}}
	for _, g := range a.groups {
		logs.copies[g.tag] = recordCounts{}
	}
	unread, err := a.readEnds(ctx)
	if err != nil {
		return logs, err
	}
	reader, err := a.env.NewClient(
		kgo.ConsumeTopics(a.topics.input, a.topics.output), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(writeEvery),
	)
	if err != nil {
		return logs, err
	}
	defer reader.Close()
	for len(unread) > 0 {
		if ctx.Err() != nil {
			return logs, fmt.Errorf("%d partitions were not read to their ends within %s", len(unread), readLimit)
		}
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			if p := (history.TopicPartition{Topic: r.Topic, Partition: r.Partition}); r.Offset+1 >= unread[p] {
				delete(unread, p)
			}
			if !r.Attrs.IsControl() {
				logs.add(r, r.Topic == a.topics.input, a.input.last)
			}
		})
	}
	return logs, nil
}

// readEnds has the high watermarks of the partitions that are not empty.
func (a *actor) readEnds(ctx context.Context) (map[history.TopicPartition]int64, error) {
	topics := []history.TopicInfo{{Name: a.topics.input, Partitions: partitions}, {Name: a.topics.output, Partitions: partitions}}
	ends := map[history.TopicPartition]int64{}
	return ends, a.retry(ctx, func(ctx context.Context) error {
		found := groupinfo.Ends(ctx, kadm.NewClient(a.admin), topics...)
		if found == nil {
			return errors.New("the high watermarks could not be read")
		}
		for _, end := range found {
			if end.Offset > 0 {
				ends[end.TopicPartition] = end.Offset
			}
		}
		return nil
	})
}

// add skips a record without a group's tag. Its group then lacks it.
func (c topicContents) add(r *kgo.Record, isInput bool, lastWritten int32) {
	tag, value := []byte(nil), r.Value
	if !isInput {
		tag, value, _ = bytes.Cut(r.Value, []byte(" "))
	}
	number, isWritten := parseNumber(string(value), lastWritten)
	copies, isOfGroup := c.copies[string(tag)]
	switch {
	case isInput && isWritten:
		c.input[number]++
	case !isOfGroup:
	case isWritten && isCopyOf(r, inputRecord("", number)):
		copies[number]++
	case c.damage[string(tag)] == "":
		c.damage[string(tag)] = fmt.Sprintf("offset %d of partition %d has the key %.40q, the value %.60q and %d headers",
			r.Offset, r.Partition, r.Key, r.Value, len(r.Headers))
	}
}

func parseNumber(text string, highest int32) (number int32, isValid bool) {
	n, err := strconv.ParseInt(text, 10, 32)
	return int32(n), err == nil && n >= 1 && int32(n) <= highest
}

func isCopyOf(r, input *kgo.Record) bool {
	isSameHeader := func(a, b kgo.RecordHeader) bool { return a.Key == b.Key && bytes.Equal(a.Value, b.Value) }
	return r.Partition == input.Partition && bytes.Equal(r.Key, input.Key) && slices.EqualFunc(r.Headers, input.Headers, isSameHeader)
}
