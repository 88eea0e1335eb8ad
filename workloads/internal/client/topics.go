package client

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/protocol"
)

// EnsureTopic creates a topic unless it exists, and reports whether it exists afterwards. It tries
// until the load is over or a config is refused. Configs are names and values in turn.
func (c *Client) EnsureTopic(name string, partitions int32, configs ...string) bool {
	topic := request.NewTopic(name, partitions, c.Replicas())
	for pair := range slices.Chunk(configs, 2) {
		topic.Configs = append(topic.Configs, request.Config(pair[0], pair[1]))
	}
	for {
		results, err := c.CreateTopics(c.ShortTimeout(), topic)
		if len(results) == 1 {
			err = CodeError(results[0].ErrorCode)
			if err == nil || Is(err, kerr.TopicAlreadyExists) {
				return true
			}
		}
		if Is(err, kerr.InvalidConfig) || !c.Rest(setupPause) {
			why := cmp.Or(err, protocol.ErrNotAnswered)
			c.LeaveOut("topics", "%s is left out: the topic %s could not be created: %v", c.Name, name, why)
			return false
		}
	}
}

// CreateTopics sends one request to any node, and returns the result of each topic.
func (c *Client) CreateTopics(
	timeout time.Duration, topics ...request.TopicSpec,
) ([]kmsg.CreateTopicsResponseTopic, error) {
	req := request.CreateTopics(protocol.TimeoutMillis(timeout), topics...)
	req.Version = c.Version(kmsg.CreateTopics, 0, 7)
	resp, err := Send[kmsg.CreateTopicsResponse](c, c.AnyNode(), req, timeout)
	return resp.Topics, err
}

// SafeConfigs are the configs with which no default of the server lets a topic lose records.
func (c *Client) SafeConfigs() []string {
	if c.Replicas() == 1 {
		return nil
	}
	return []string{"min.insync.replicas", "2"}
}

// Plain is the sequence of a producer that is not idempotent.
var Plain = protocol.Sequence{Producer: -1, Epoch: -1, First: -1}

// Batch encodes one record for each key, with the key as its value, too.
func Batch(s protocol.Sequence, millis int64, keys ...string) []byte {
	b := request.Batch{
		By:       history.ProducerEpoch{ID: s.Producer, Epoch: s.Epoch},
		Sequence: s.First,
		Millis:   millis,
	}
	for _, key := range keys {
		b.Records = append(b.Records, kmsg.Record{Key: []byte(key), Value: []byte(key)})
	}
	return b.Encode()
}

// Produce sends a batch once, with acks=all. An error means that the partition got no result; the
// caller must check the result's error code. The server gives up early enough for the client to
// see that.
func (c *Client) Produce(
	node int32, to history.TopicPartition, batch []byte,
) (kmsg.ProduceResponseTopicPartition, error) {
	req := request.Produce(to, batch)
	req.Version = c.Version(kmsg.Produce, 3, 11)
	req.TimeoutMillis = protocol.TimeoutMillis(c.Patience)
	resp, err := c.Ask(node, req, c.Patience)
	result, answered := request.ReadProduce(resp).Sole()
	if !answered {
		return result, cmp.Or(err, protocol.ErrNotAnswered)
	}
	return result, nil
}

// ListOffset asks a partition's leader once for the offset at a timestamp, such as request.Latest.
func (c *Client) ListOffset(node int32, of history.TopicPartition, timestamp int64) (int64, error) {
	req := request.ListOffsets(timestamp, of)
	if timestamp == request.EarliestLocal { // older versions do not know it
		req.Version = c.Version(kmsg.ListOffsets, 8, 9)
	} else {
		req.Version = c.Version(kmsg.ListOffsets, 1, 7)
	}
	resp, err := c.Ask(node, req, c.ShortTimeout())
	result, answered := request.ReadListOffsets(resp).Sole()
	if !answered {
		return -1, cmp.Or(err, protocol.ErrNotAnswered)
	}
	return result.Offset, CodeError(result.ErrorCode)
}
