package varied

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// Leader is a client's way to the leader of a partition.
type Leader struct {
	history.TopicPartition
	Node  int32 // valid while Known
	Known bool
}

// Leaders are those of a topic's partitions, none of them known yet.
func Leaders(topic string, partitions int32) (all []*Leader) {
	for n := range partitions {
		all = append(all, &Leader{TopicPartition: history.TopicPartition{Topic: topic, Partition: n}})
	}
	return all
}

// Locate asks any node for the leader, unless it is known. It reports whether it is then.
func (c *Client) Locate(l *Leader) bool {
	if l.Known {
		return true
	}
	for _, t := range lane.Describe(c, c.AnyNode(), c.Hasty(), l.Topic) {
		for _, p := range t.Partitions {
			if p.Partition == l.Partition {
				l.Node, l.Known = p.Leader, slices.Contains(c.Nodes, p.Leader)
			}
		}
	}
	return l.Known
}

// Plain is the sequence of a producer that is not idempotent.
var Plain = protocol.Sequence{Producer: -1, Epoch: -1, First: -1}

// Batch encodes one record for each key, with the key as its value, too.
func Batch(s protocol.Sequence, millis int64, keys ...string) []byte {
	b := request.Batch{By: history.ProducerEpoch{ID: s.Producer, Epoch: s.Epoch}, Sequence: s.First, Millis: millis}
	for _, key := range keys {
		b.Records = append(b.Records, kmsg.Record{Key: []byte(key), Value: []byte(key)})
	}
	return b.Encode()
}

// Produce sends a batch once, with acks=all. The error says that there is no response for the
// partition. The server's timeout is short enough for the client to see it pass.
func (c *Client) Produce(node int32, to history.TopicPartition, batch []byte) (kmsg.ProduceResponseTopicPartition, error) {
	req := request.Produce(to, batch)
	req.Version, req.TimeoutMillis = c.Version(kmsg.Produce, 3, 11), protocol.TimeoutMillis(c.Patience)
	resp, err := Send[kmsg.ProduceResponse](c, node, req, c.Patience)
	if err == nil && (len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1) {
		err = protocol.ErrNotAnswered
	}
	if err != nil {
		return kmsg.ProduceResponseTopicPartition{}, err
	}
	return resp.Topics[0].Partitions[0], nil
}

// The timestamps that ask ListOffsets for a log's ends.
const (
	Latest   = -1
	Earliest = -2
	// EarliestLocal is the first offset of a tiered log on the leader's own disk.
	EarliestLocal = -4
)

// ListOffset asks a node as the leader of a partition.
func (c *Client) ListOffset(node int32, of history.TopicPartition, timestamp int64) (int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	if timestamp == EarliestLocal {
		req.Version = c.Version(kmsg.ListOffsets, 8, 9)
	} else {
		req.Version = c.Version(kmsg.ListOffsets, 1, 7)
	}
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: of.Topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{
		{Partition: of.Partition, CurrentLeaderEpoch: -1, Timestamp: timestamp},
	}}}
	resp, err := Send[kmsg.ListOffsetsResponse](c, node, req, c.Hasty())
	if err == nil && (len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1) {
		err = protocol.ErrNotAnswered
	}
	if err != nil {
		return -1, err
	}
	a := resp.Topics[0].Partitions[0]
	return a.Offset, Code(a.ErrorCode)
}

// Safe are the configs with which no default of the server lets a topic lose records.
func (c *Client) Safe() []string {
	if c.Replicas() == 1 {
		return nil
	}
	return []string{"min.insync.replicas", "2"}
}

// Succeed records an operation as a success that is over now.
func (c *Client) Succeed(op *history.Operation, p history.Payload) {
	op.Outcome, op.Error, op.Tagged = history.OK, "", history.Tag(p)
	lane.End(c, op)
}
