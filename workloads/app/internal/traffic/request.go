package traffic

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/tap"
)

// Request is one of the application's. Of a type that is not decoded, it has only the name.
type Request struct {
	history.AppRequestOp
	// Advances is set if a commit moves an offset of the input forward.
	Advances bool
	// OfInput is set if the consumer of the input has sent it, as far as the request shows.
	OfInput bool
	// Member and TransactionalID are those that a commit or a transaction's end names.
	Member, TransactionalID string

	movesBack bool // a commit lowers an offset of the input

	at    time.Time
	key   kmsg.Key
	group string
	body  kmsg.Request // nil if it is not decoded
}

// Tokens lists those of a Produce request.
func (r *Request) Tokens() []int {
	all, _ := r.TokensFor("")
	return all
}

// TokensFor lists those for one topic, or with "" for any. It also reports whether there is such a
// batch, as one of counts may have no token.
func (r *Request) TokensFor(topic string) (all []int, writes bool) {
	for _, b := range r.Batches {
		if topic == "" || b.Topic == topic {
			all, writes = append(all, b.Tokens...), true
		}
	}
	return all, writes
}

// recorded is false for requests that tell nothing about a token. A TxnOffsetCommit that moves
// nothing may follow an aborted one, so each is recorded.
func (r *Request) recorded() bool {
	ofTransaction := r.key == kmsg.EndTxn || r.key == kmsg.TxnOffsetCommit
	return len(r.Batches) > 0 || r.Advances || r.movesBack || ofTransaction || len(r.Shared) > 0
}

var decoded = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.Metadata, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.JoinGroup, kmsg.Heartbeat,
	kmsg.InitProducerID, kmsg.AddOffsetsToTxn, kmsg.EndTxn, kmsg.TxnOffsetCommit, kmsg.ConsumerGroupHeartbeat,
	kmsg.SyncGroup, kmsg.StreamsGroupHeartbeat, kmsg.ShareGroupHeartbeat, kmsg.ShareFetch,
	kmsg.ShareAcknowledge,
}

// decode leaves to the broker what it cannot read.
func (w *Watch) decode(raw *tap.Request) *Request {
	r := &Request{at: time.Now(), key: kmsg.Key(raw.Key)}
	if r.Request = history.Request(r.key.Name()); !slices.Contains(decoded, r.key) {
		return r
	}
	if r.body = tap.BodyOf(raw); r.body == nil {
		r.Request = "unreadable " + r.Request // so that no fault aims at it
		return r
	}
	commit := func(topic string, id [16]byte, partition int32, offset int64) {
		at := history.TopicPartition{Topic: w.topic(topic, id), Partition: partition}
		r.Offsets = append(r.Offsets, history.PartitionOffset{TopicPartition: at, Offset: offset})
	}
	switch b := r.body.(type) {
	case *kmsg.ProduceRequest:
		r.Acks = b.Acks
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				r.Batches = append(r.Batches, w.batches(history.TopicPartition{Topic: w.topic(t.Topic, t.TopicID), Partition: p.Partition}, p.Records)...)
			}
		}
	case *kmsg.OffsetCommitRequest:
		r.group, r.Member, r.Generation = b.Group, b.MemberID, new(b.Generation)
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				commit(t.Topic, t.TopicID, p.Partition, p.Offset)
			}
		}
	case *kmsg.TxnOffsetCommitRequest:
		r.group, r.Member, r.Generation = b.Group, b.MemberID, new(b.Generation)
		r.TransactionalID, r.Producer = b.TransactionalID, new(b.ProducerID)
		for _, t := range b.Topics {
			for _, p := range t.Partitions {
				commit(t.Topic, t.TopicID, p.Partition, p.Offset)
			}
		}
	case *kmsg.EndTxnRequest:
		r.Abort = !b.Commit
		r.TransactionalID, r.Producer = b.TransactionalID, new(b.ProducerID)
	case *kmsg.ShareFetchRequest, *kmsg.ShareAcknowledgeRequest:
		r.Shared = w.acknowledgements(b)
	case *kmsg.JoinGroupRequest:
		r.group = b.Group
	case *kmsg.HeartbeatRequest:
		r.group = b.Group
	case *kmsg.ConsumerGroupHeartbeatRequest:
		r.group = b.Group
	case *kmsg.StreamsGroupHeartbeatRequest:
		r.group = b.Group
	case *kmsg.ShareGroupHeartbeatRequest:
		r.group = b.GroupID
	}
	return r
}

func (w *Watch) topic(name string, id [16]byte) string {
	if name == "" {
		if name = w.c.Topics[id]; name == "" {
			return hex.EncodeToString(id[:])
		}
	}
	return name
}

// The layout of a record batch.
const (
	lengthEnds    = 12 // behind the first offset and the length
	codecBits     = 0x07
	transactional = 0x10
)

// batches lists those with tokens or counts. What is no batch of version 2 is searched as it is.
func (w *Watch) batches(to history.TopicPartition, data []byte) (all []history.AppBatch) {
	for len(data) > lengthEnds {
		size := min(int64(len(data)), lengthEnds+int64(binary.BigEndian.Uint32(data[lengthEnds-4:])))
		out, records := history.AppBatch{TopicPartition: to, Producer: -1}, data[:size]
		var b kmsg.RecordBatch
		if b.ReadFrom(records) == nil && b.Magic == 2 {
			out.Producer, out.Epoch, out.Sequence, out.Transactional = b.ProducerID, b.ProducerEpoch, b.FirstSequence, b.Attributes&transactional != 0
			if codec := int8(b.Attributes & codecBits); codec != 0 {
				records, _ = decompress.Records(codec, b.Records) // the broker refuses it, too
			}
		}
		out.Tokens = slices.Compact(slices.Sorted(slices.Values(w.c.Tokens.Find(records))))
		if len(out.Tokens) > 0 || slices.Contains(w.c.Counts, to.Topic) {
			all = append(all, out)
		}
		data = data[size:]
	}
	return all
}
