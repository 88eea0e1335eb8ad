package actor

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

const fetchBytes = 1 << 20

// Fetched is what one fetch brought of a partition.
type Fetched struct {
	history.TopicPartition
	From    int64
	Next    int64 // where to go on: behind markers and aborted records too
	More    bool  // it has moved, and is still below the high watermark
	Records []*kgo.Record
}

var decompressor = decompress.Franz{}

// Fetch makes one attempt at the node that Leader has named for these partitions. It returns those
// that were answered without an error. franz-go's own code reads the batches, so aborted records
// are left out as a real consumer leaves them out. A position that retention has passed moves to
// the log's start.
func (c *Client) Fetch(node int32, from []history.PartitionOffset, level Isolation, wait time.Duration) []Fetched {
	got, _ := c.TryFetch(node, from, level, wait)
	return got
}

// Refused is why a fetch brought nothing of a partition.
type Refused struct {
	history.TopicPartition
	Err error
}

var errLeftOut = errors.New("the answer lacks the partition")

// TryFetch is Fetch, and also returns the errors of the other partitions.
func (c *Client) TryFetch(node int32, from []history.PartitionOffset, level Isolation, wait time.Duration) (got []Fetched, refused []Refused) {
	resp, failure := c.askForRecords(node, from, level, wait, "")
	for _, p := range from {
		if f, err := c.fetched(resp, p, level); err == nil {
			got = append(got, f)
		} else {
			c.ForgetLeader(p.TopicPartition, node)
			refused = append(refused, Refused{p.TopicPartition, cmp.Or(failure, err)})
		}
	}
	return got, refused
}

func (c *Client) askForRecords(
	node int32, from []history.PartitionOffset, level Isolation, wait time.Duration, rack string,
) (*kmsg.FetchResponse, error) {
	req := request.Fetch(fetchBytes)
	req.Rack = rack
	req.IsolationLevel = int8(level)
	req.MinBytes, req.MaxWaitMillis = 1, int32(wait.Milliseconds())
	for _, p := range from {
		entry := request.AddToFetch(req, p.TopicPartition, p.Offset, fetchBytes)
		entry.CurrentLeaderEpoch = c.epoch(p.TopicPartition)
	}
	for i, t := range req.Topics {
		req.Topics[i].TopicID = c.topics[t.Topic].id
	}
	answer, failure := c.Send(node, req, wait)
	resp, _ := answer.(*kmsg.FetchResponse)
	if resp != nil {
		failure = client.CodeError(resp.ErrorCode)
	}
	return resp, failure
}

func (c *Client) fetched(resp *kmsg.FetchResponse, p history.PartitionOffset, level Isolation) (f Fetched, err error) {
	part := c.answerFor(resp, p.TopicPartition)
	f = Fetched{TopicPartition: p.TopicPartition, From: p.Offset, Next: p.Offset}
	switch {
	case part == nil:
		return f, errLeftOut
	case part.ErrorCode == protocol.CodeOffsetOutOfRange && part.LogStartOffset > p.Offset:
		f.Next, f.More = part.LogStartOffset, true
		return f, nil
	case part.ErrorCode != 0 || len(part.RecordBatches) == 0:
		return f, client.CodeError(part.ErrorCode)
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: p.Offset, IsolationLevel: kgo.ReadUncommitted(), Topic: p.Topic, Partition: p.Partition}
	if level == ReadCommitted {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	read, next := kgo.ProcessFetchPartition(options, part, decompressor, nil)
	f.Records, f.Next, f.More = read.Records, next, p.Offset < next && next < part.HighWatermark
	if next > p.Offset {
		return f, nil
	}
	return f, read.Err
}

func (c *Client) answerFor(resp *kmsg.FetchResponse, p history.TopicPartition) *kmsg.FetchResponseTopicPartition {
	if resp == nil || resp.ErrorCode != 0 {
		return nil
	}
	for _, t := range resp.Topics {
		if cmp.Or(t.Topic, p.Topic) != p.Topic || t.Topic == "" && t.TopicID != c.topics[p.Topic].id {
			continue
		}
		if i := slices.IndexFunc(t.Partitions, func(a kmsg.FetchResponseTopicPartition) bool { return a.Partition == p.Partition }); i >= 0 {
			return &t.Partitions[i]
		}
	}
	return nil
}
