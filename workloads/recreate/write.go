package recreate

import (
	"errors"
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

const (
	// plenty is the size from which a partition is seldom written to. It lives on while a node is
	// away, and the checker holds all its records.
	plenty = 128

	codeInvalidProducerEpoch = 47
)

// writer writes one record at a time. It does not pause for a deletion, and keeps its producer id
// and sequences across it.
type writer struct {
	*topicClient
	id         uint32
	idempotent bool

	producer  *int64 // nil: it has no id yet
	sequences map[int32]*sequence
	records   uint64
	sends     uint32
}

// sequence is an idempotent writer's last record to a partition number.
type sequence struct {
	protocol.Sequence
	record uint64       // its number; 0: none was sent in this epoch
	acked  *incarnation // that was meant when it was acknowledged; nil: it was not
}

func (w *writer) run() {
	for turn := int(w.id); !w.over; w.rest(w.pause()) {
		in := w.now
		if in == nil || len(in.parts) == 0 || w.idempotent && w.producer == nil && !w.initProducer() {
			continue
		}
		turn++
		p := in.parts[turn%len(in.parts)]
		if p.acked >= plenty && w.Rand.Intn(8) > 0 {
			continue
		}
		if err := w.write(in, p); err != nil && !in.retired {
			p.problem = err.Error()
			w.refresh(in)
		}
	}
}

// pause lets a writer reach all partitions in a few seconds, however many there are. Otherwise its
// own pace would make a wide topic look stuck.
func (w *writer) pause() time.Duration {
	const few = 8
	if w.now == nil {
		return tick
	}
	return tick * few / time.Duration(max(few, len(w.now.parts)))
}

func (w *writer) initProducer() bool {
	resp, err := w.ToAny(versioned(request.InitIdempotent()))
	if r, ok := resp.(*kmsg.InitProducerIDResponse); err == nil && ok && r.ErrorCode == protocol.CodeNone {
		w.producer, w.sequences = &r.ProducerID, map[int32]*sequence{}
	}
	return w.producer != nil
}

func (w *writer) write(in *incarnation, p *part) error {
	node, err := p.leaderNode()
	if err != nil {
		return err
	}
	// Only a node that has served this incarnation surely writes to no older one.
	if _, served := p.read[node]; !served && !in.retired {
		if err := w.fetch(in, node, consumer, &cursor{part: p}); err != nil {
			return err
		}
	}
	if !w.idempotent {
		w.records++
		_, err := w.send(in, p, node, w.records, nil)
		return err
	}
	s := w.next(in, p)
	code, err := w.send(in, p, node, s.record, &s.Sequence)
	switch _, refused := protocol.RetryProduce(code); {
	case err == nil:
		s.acked = in
	case !refused && code != codeInvalidProducerEpoch:
	case s.Epoch == math.MaxInt16-1:
		w.producer = nil
	default: // as Java's producer does (KIP-360)
		*s = sequence{Sequence: protocol.Sequence{Producer: s.Producer, Epoch: s.Epoch + 1}}
	}
	return err
}

// next is the record to send: the last one again, unless it was acknowledged. At times it acts as
// if the old incarnation's last answer was lost. The new one must not take that for a duplicate.
func (w *writer) next(in *incarnation, p *part) *sequence {
	s := w.sequences[p.Partition]
	if s == nil {
		s = &sequence{Sequence: protocol.Sequence{Producer: *w.producer}}
		w.sequences[p.Partition] = s
	}
	if s.acked == in || s.acked != nil && w.Rand.Intn(2) == 0 {
		s.First, s.record = s.First+1, 0
	}
	if s.acked = nil; s.record == 0 {
		w.records++
		s.record = w.records
	}
	return s
}

// send makes one request. The code is that of its answer, if there is one.
func (w *writer) send(in *incarnation, p *part, node int32, record uint64, s *protocol.Sequence) (code int16, err error) {
	w.sends++
	write := &history.IncarnationWriteOp{
		TopicPartition: p.TopicPartition, TopicID: in.hex(), Stamp: history.Stamp{Writer: w.id, Number: record, Send: w.sends},
		Idempotent: s != nil, Pending: true, Offset: -1,
	}
	op := lane.Begin(w, w.Name, node)
	op.Tagged = history.Tag(write)
	defer lane.End(w, op)

	// The header of an ordinary record has room for the stamp.
	plain := &history.Operation{Invoke: op.Invoke, Produce: &history.ProduceOp{
		Topic: p.Topic, Partition: p.Partition, Producer: w.id, Incarnation: w.sends, FirstSeq: record, Count: 1, Acked: -1, Acks: -1,
	}}
	var req kmsg.Request
	if s == nil {
		req = protocol.ProduceRequest(plain, &w.Values, op.Invoke, w.ShortTimeout())
	} else {
		req = protocol.IdempotentProduceRequest(plain, &w.Values, op.Invoke, w.ShortTimeout(), *s)
	}
	resp, err := w.Ask(node, req, w.ShortTimeout())
	if err != nil {
		protocol.Settle(op, lane.Lost(err), err)
		write.Pending = op.Outcome == history.Unknown
		return protocol.CodeNone, err
	}
	write.Pending = false
	code = protocol.ProduceAnswer(plain, resp)
	if plain.Outcome != history.OK {
		op.Error = plain.Error // the outcome stays unknown: a deletion refuses what it has appended
		return code, errors.New(plain.Error)
	}
	protocol.Settle(op, history.OK, nil)
	if write.Offset = plain.Produce.Offsets[0]; !in.retired {
		p.acked = max(p.acked, write.Offset+1)
	}
	return code, nil
}
