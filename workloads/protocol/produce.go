package protocol

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
)

// recordOverhead is more than a record takes beside its value, in bytes.
const recordOverhead = 20

// ProduceRequest is a produce operation as one request of one batch, stamped with now (Unix ns); timeout is how long the
// client waits. It does not carry the operation's id, as no client library's requests do.
func ProduceRequest(op *history.Operation, v *Values, now int64, timeout time.Duration) kmsg.Request {
	return ProduceTogether([]*history.Operation{op}, v, now, timeout)
}

// ProduceTogether is several operations of one producer and partition as one request of one batch.
func ProduceTogether(ops []*history.Operation, v *Values, now int64, timeout time.Duration) kmsg.Request {
	return produceRequest(ops, v, now, timeout, nil)
}

// Sequence is what makes a batch an idempotent producer's (KIP-98).
type Sequence struct {
	Producer int64
	Epoch    int16
	First    int32 // of the batch's records
}

// IdempotentProduceRequest is the same with a sequence, which it notes in the operation.
func IdempotentProduceRequest(op *history.Operation, v *Values, now int64, timeout time.Duration, s Sequence) kmsg.Request {
	if p := op.Produce; p.Wire == nil { // a retry is the same batch
		p.Wire = &history.ProduceWire{Producer: history.ProducerEpoch{ID: s.Producer, Epoch: s.Epoch}, Sequence: s.First}
	}
	return produceRequest([]*history.Operation{op}, v, now, timeout, &s)
}

func produceRequest(ops []*history.Operation, v *Values, now int64, timeout time.Duration, s *Sequence) kmsg.Request {
	p, count := ops[0].Produce, 0
	for _, op := range ops {
		count += int(op.Produce.Count)
	}
	records := make([]byte, 0, batchHeaderSize+count*(v.size()+recordOverhead))
	records, start := beginBatch(records, now/int64(time.Millisecond), count)
	if s != nil {
		putSequence(records[start:], *s)
	}
	partition, at := gen.PartitionHash(p.Topic, p.Partition), 0
	for _, op := range ops {
		for i := range int(op.Produce.Count) {
			records = append(v.append(beginRecord(records, at, v.Key(op, i), v.sizeOf(op, i)), op, i, partition), 0)
			at++
		}
	}
	records = endBatch(compress(records, start, v.Shape.Compression), start)
	return produceTo(p.Topic, p.Partition, p.Acks, timeout, records)
}

func produceTo(topic string, partition int32, acks int16, timeout time.Duration, records []byte) *kmsg.ProduceRequest {
	req := request.Produce(history.TopicPartition{Topic: topic, Partition: partition}, records)
	req.Version = 9
	req.Acks, req.TimeoutMillis = acks, TimeoutMillis(timeout)
	return req
}

// produced is the code answered for the one partition of a Produce.
func produced(resp kmsg.Response) (code int16, ok bool) {
	r, is := resp.(*kmsg.ProduceResponse)
	if !is || len(r.Topics) == 0 || len(r.Topics[0].Partitions) == 0 {
		return 0, false
	}
	return r.Topics[0].Partitions[0].ErrorCode, true
}

// AnswerTogether takes the answer to ProduceTogether, as ProduceAnswer does for each operation.
func AnswerTogether(ops []*history.Operation, resp kmsg.Response) (code int16) {
	before := int64(0)
	for _, op := range ops {
		code = ProduceAnswer(op, resp)
		for i, offset := range op.Produce.Offsets {
			if offset >= 0 {
				op.Produce.Offsets[i] += before
			}
		}
		before += int64(op.Produce.Count)
	}
	return code
}

// ProduceAnswer takes the answer to ProduceRequest: it settles the operation, fills in its offsets, and answers the error code, with
// which a client decides whether to look for the leader anew.
// With acks=0 nothing is answered, and resp is ignored.
func ProduceAnswer(op *history.Operation, resp kmsg.Response) (code int16) {
	p := op.Produce
	p.Offsets = nil
	if p.Acks == 0 {
		Settle(op, history.OK, nil)
		p.Offsets = make([]int64, p.Count)
		for i := range p.Offsets {
			p.Offsets[i] = -1
		}
		return CodeNone
	}
	code, ok := produced(resp)
	if rt, is := resp.(*kmsg.ProduceResponse); !is || !ok || rt.Topics[0].Topic != p.Topic || rt.Topics[0].Partitions[0].Partition != p.Partition {
		Settle(op, history.Unknown, ErrNotAnswered)
		return CodeNone
	}
	if p.Wire != nil {
		p.Wire.Code = code
		p.TrimWire()
	}
	if code != CodeNone {
		Settle(op, ProduceOutcome(code), &BrokerError{code})
		return code
	}
	Settle(op, history.OK, nil)
	base := resp.(*kmsg.ProduceResponse).Topics[0].Partitions[0].BaseOffset
	p.Offsets = make([]int64, p.Count)
	for i := range p.Offsets {
		if p.Offsets[i] = -1; base >= 0 && !op.HasWeakAcks() {
			p.Offsets[i] = base + int64(i)
		}
	}
	return CodeNone
}
