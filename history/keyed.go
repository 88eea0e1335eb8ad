package history

import (
	"fmt"
	"time"
)

// The kinds of operation of the workload keyed.
const (
	KindKeyedTopic  PayloadKind = "keyed-topic"
	KindKeyedWrite  PayloadKind = "keyed-write"
	KindKeyedEnd    PayloadKind = "keyed-end"
	KindKeyedRead   PayloadKind = "keyed-read"
	KindKeyedLookup PayloadKind = "keyed-lookup"
)

// KeyedTopicOp is the creation of the workload's topic. It is recorded before all else.
type KeyedTopicOp struct {
	Topic      string        `json:"topic"`
	Compact    bool          `json:"compact,omitempty"`
	Tombstones time.Duration `json:"tombstones"`       // delete.retention.ms
	Lag        time.Duration `json:"lag,omitempty"`    // min.compaction.lag.ms
	Prompt     bool          `json:"prompt,omitempty"` // the server promises to compact within seconds
}

// PayloadKind implements Payload.
func (*KeyedTopicOp) PayloadKind() PayloadKind { return KindKeyedTopic }

// Validate implements Payload.
func (*KeyedTopicOp) Validate() error { return nil }

// Describe implements Payload.
func (p *KeyedTopicOp) Describe(*Operation) (asked, answered string) {
	if p.Compact {
		return fmt.Sprintf("creates the compacted topic %s, which keeps tombstones for %s", p.Topic, p.Tombstones), "done"
	}
	return "creates topic " + p.Topic, "done"
}

// Class implements Payload.
func (*KeyedTopicOp) Class(*Operation) string { return "" }

// KeyedRecord is a record as it was written or read.
type KeyedRecord struct {
	Key       int32 `json:"key"`
	Tombstone bool  `json:"tombstone,omitempty"`
	Time      int64 `json:"time"` // its timestamp, Unix ms
}

// KeyedWriteOp is one attempt to write a batch with acks=all. Only idempotent producers make more
// than one.
type KeyedWriteOp struct {
	TopicPartition
	Batch       uint32        `json:"batch"` // its number in the topic
	Records     []KeyedRecord `json:"records"`
	Producer    ProducerEpoch `json:"producer"`
	Sequence    int32         `json:"sequence,omitempty"`
	Txn         uint32        `json:"txn,omitempty"`     // the number of its transaction; 0: none
	Invalid     string        `json:"invalid,omitempty"` // why it must be refused
	LeaderEpoch int32         `json:"leader_epoch"`      // in which the client believed its node to lead
	Code        int16         `json:"code,omitempty"`
	Offset      int64         `json:"offset"` // -1 unless it was acknowledged
}

// PayloadKind implements Payload.
func (*KeyedWriteOp) PayloadKind() PayloadKind { return KindKeyedWrite }

// Validate implements Payload.
func (p *KeyedWriteOp) Validate() error { return checkPartitionNumber(p.Partition) }

// Describe implements Payload.
func (p *KeyedWriteOp) Describe(*Operation) (asked, answered string) {
	keys := make([]int32, len(p.Records))
	for i, r := range p.Records {
		keys[i] = r.Key
	}
	asked = fmt.Sprintf("sends batch %d with the keys %v to %s", p.Batch, keys, p.TopicPartition)
	if p.Txn != 0 {
		asked += fmt.Sprintf(", in transaction %d", p.Txn)
	}
	return asked, fmt.Sprintf("acknowledged at offset %d", p.Offset)
}

// Class implements Payload. Some writes are meant to be refused.
func (*KeyedWriteOp) Class(*Operation) string { return "" }

// KeyedEndOp is the request to end a transaction. With Txn 0 it is the last InitProducerId, which
// ends whatever is open.
type KeyedEndOp struct {
	Topic  string `json:"topic"`
	Txn    uint32 `json:"txn"`
	Commit bool   `json:"commit,omitempty"`
}

// PayloadKind implements Payload.
func (*KeyedEndOp) PayloadKind() PayloadKind { return KindKeyedEnd }

// Validate implements Payload.
func (*KeyedEndOp) Validate() error { return nil }

// Describe implements Payload.
func (p *KeyedEndOp) Describe(*Operation) (asked, answered string) {
	switch {
	case p.Txn == 0:
		return "aborts any open transaction in " + p.Topic, "done"
	case p.Commit:
		return fmt.Sprintf("commits transaction %d in %s", p.Txn, p.Topic), "done"
	}
	return fmt.Sprintf("aborts transaction %d in %s", p.Txn, p.Topic), "done"
}

// Class implements Payload.
func (*KeyedEndOp) Class(*Operation) string { return "" }

// KeyedReadOp is what a successful fetch gave of one partition.
type KeyedReadOp struct {
	TopicPartition
	LeaderEpoch int32 `json:"leader_epoch"`        // that the request named; -1: none
	Committed   bool  `json:"committed,omitempty"` // with read_committed
	// Replica: any replica answers such a fetch. What lies above its high watermark is left out.
	Replica bool `json:"replica,omitempty"`

	From    int64       `json:"from"`
	Next    int64       `json:"next"`  // the response covers the offsets below it
	Start   int64       `json:"start"` // -1: the version has no log start offset
	Stable  int64       `json:"stable"`
	High    int64       `json:"high"`
	Records []KeyedSeen `json:"records,omitempty"`
	Damage  string      `json:"damage,omitempty"` // why the rest cannot be read

	// First: it was the first partition of a full fetch, so it gets a batch however low the limits.
	First bool `json:"first,omitempty"`
	// Wait is how long the node was to wait for one byte. It is 0 if another partition had an error.
	Wait  time.Duration `json:"wait,omitempty"`
	Empty bool          `json:"empty,omitempty"` // no partition of the response had a byte
	// Pass numbers, from 1, the complete reads of a replica's whole log after the last write.
	Pass int `json:"pass,omitempty"`
}

// KeyedSeen is a record in a response. Batch and Index are from its header.
type KeyedSeen struct {
	Offset int64  `json:"offset"`
	Batch  uint32 `json:"batch"`
	Index  int32  `json:"index"`
	KeyedRecord
	LeaderEpoch int32  `json:"leader_epoch"`  // of its batch
	Bad         string `json:"bad,omitempty"` // the part that no writer can have made
	// Detail has that part's value and the written one. It is "" in older runs.
	Detail string `json:"detail,omitempty"`
}

// PayloadKind implements Payload.
func (*KeyedReadOp) PayloadKind() PayloadKind { return KindKeyedRead }

// Validate implements Payload.
func (p *KeyedReadOp) Validate() error { return checkPartitionNumber(p.Partition) }

// Describe implements Payload.
func (p *KeyedReadOp) Describe(*Operation) (asked, answered string) {
	asked = fmt.Sprintf("fetches %s from offset %d", p.TopicPartition, p.From)
	if p.Committed {
		asked += ", with read_committed"
	}
	return asked, fmt.Sprintf("gets %d records below offset %d, log start %d, high watermark %d", len(p.Records), p.Next, p.Start, p.High)
}

// Class implements Payload. Refused fetches are not recorded.
func (*KeyedReadOp) Class(*Operation) string { return "" }

// Lookup is a request for an offset of a partition.
type Lookup string

// The first four are ListOffsets.
const (
	LookupEarliest  Lookup = "earliest"
	LookupLatest    Lookup = "latest"
	LookupTime      Lookup = "time"      // the first record with the timestamp Asked, or a later one
	LookupMaxTime   Lookup = "max-time"  // the record with the latest timestamp
	LookupEpochEnd  Lookup = "epoch-end" // OffsetForLeaderEpoch: the end of the epoch Asked
	LookupDelete    Lookup = "delete"    // DeleteRecords below Asked, or with -1 all: the new log start
	LookupProducers Lookup = "producers" // the high watermark, and then DescribeProducers
)

// KeyedLookupOp is one partition of a Lookup. Only a deletion is recorded if it fails.
type KeyedLookupOp struct {
	TopicPartition
	Lookup      Lookup `json:"lookup"`
	Asked       int64  `json:"asked,omitempty"`
	LeaderEpoch int32  `json:"leader_epoch"` // that the request named; -1: none
	Committed   bool   `json:"committed,omitempty"`
	Final       bool   `json:"final,omitempty"` // after the last write, in a cluster that has recovered

	Offset    int64           `json:"offset"`
	Time      int64           `json:"time,omitempty"`
	Epoch     int32           `json:"epoch"` // the leader epoch in the response; -1: none
	Producers []KeyedProducer `json:"producers,omitempty"`
}

// KeyedProducer is a producer as a leader describes it.
type KeyedProducer struct {
	ProducerEpoch
	Sequence int32 `json:"sequence"` // its last
	Open     int64 `json:"open"`     // the first offset of its open transaction; -1: none
}

// PayloadKind implements Payload.
func (*KeyedLookupOp) PayloadKind() PayloadKind { return KindKeyedLookup }

// Validate implements Payload.
func (p *KeyedLookupOp) Validate() error { return checkPartitionNumber(p.Partition) }

// Describe implements Payload.
func (p *KeyedLookupOp) Describe(*Operation) (asked, answered string) {
	answered = fmt.Sprintf("offset %d", p.Offset)
	switch p.Lookup {
	case LookupDelete:
		if p.Asked < 0 {
			return fmt.Sprintf("deletes all records of %s", p.TopicPartition), "it starts at " + answered
		}
		return fmt.Sprintf("deletes the records of %s below offset %d", p.TopicPartition, p.Asked), "it starts at " + answered
	case LookupProducers:
		return fmt.Sprintf("asks for the producers of %s", p.TopicPartition), fmt.Sprintf("gets %d", len(p.Producers))
	case LookupEpochEnd:
		return fmt.Sprintf("asks where leader epoch %d of %s ends", p.Asked, p.TopicPartition), fmt.Sprintf("epoch %d ends at %s", p.Epoch, answered)
	case LookupTime:
		asked = fmt.Sprintf("asks for the first offset of %s from timestamp %d on", p.TopicPartition, p.Asked)
	case LookupMaxTime:
		asked = fmt.Sprintf("asks for the offset of %s with the latest timestamp", p.TopicPartition)
	default:
		asked = fmt.Sprintf("asks for the %s offset of %s", p.Lookup, p.TopicPartition)
	}
	if p.Committed {
		asked += ", with read_committed"
	}
	return asked, answered
}

// Class implements Payload.
func (*KeyedLookupOp) Class(*Operation) string { return "" }
