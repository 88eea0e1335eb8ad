package judge

import (
	"cmp"
	"fmt"

	"soak/history"
)

// ProducerOf is the sender of a write.
func ProducerOf(p *history.ProduceOp) Sender { return Sender{p.Producer, p.Incarnation} }

// RecordName is a record in sentences.
func RecordName(p Sender, seq uint64) string {
	return fmt.Sprintf("producer %d.%d sequence %d", p.ID, p.Incarnation, seq)
}

// AllReplicas is Kafka's acks=all.
const AllReplicas = -1

// Sender is one incarnation of a producer: its sequences are dense from 0 in each partition.
type Sender struct{ ID, Incarnation uint32 }

func (p Sender) Compare(q Sender) int {
	return cmp.Or(cmp.Compare(p.ID, q.ID), cmp.Compare(p.Incarnation, q.Incarnation))
}

// RecordID identifies one record of a partition.
type RecordID struct {
	Sender
	Seq uint64
}

// OffsetOf is the acknowledged offset of an operation's i-th record, -1 if unknown.
func OffsetOf(p *history.ProduceOp, i int) int64 {
	if i < len(p.Offsets) {
		return p.Offsets[i]
	}
	return -1
}

// Sequences names records of a producer, both ends included.
func (p Sender) Sequences(first, last uint64) Producer {
	return Producer{p.ID, p.Incarnation, first, last}
}

// GaveRecords reports whether a fetch returned records.
func GaveRecords(op *history.Operation) bool {
	return op.Outcome == history.OK && len(op.Consume.Spans) > 0
}

// HasOffsets reports whether an operation's records were acknowledged with their offsets.
func HasOffsets(op *history.Operation) bool {
	return op.Outcome == history.OK && op.Produce.Acks == AllReplicas && op.Produce.Count != 0 && FirstOffset(op) >= 0
}

func FirstOffset(op *history.Operation) int64 { return OffsetOf(op.Produce, 0) }

func LastOffset(op *history.Operation) int64 { return OffsetOf(op.Produce, int(op.Produce.Count)-1) }
