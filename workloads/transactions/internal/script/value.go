package script

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
)

// HeaderSize is that of a value: checksum, producer, number, index, partition, source.
const HeaderSize = 4 + 4 + 4 + 4 + 4 + 8

// NoSource is the source of a record that no pipeline made.
const NoSource = -1

// mark is what a value says of its record.
type mark struct {
	txn    history.TxnID
	index  int32
	source int64
}

// checksum covers the topic's name too, which has the run's id in it.
func checksum(topic string, body []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE([]byte(topic)), crc32.IEEETable, body)
}

// record makes a record. Its padding repeats, because franz-go compresses only what gets smaller.
func (m mark) record(to history.TopicPartition, size int) *kgo.Record {
	be := binary.BigEndian
	v := make([]byte, 4, max(size, HeaderSize))
	for _, n := range []uint32{m.txn.Producer, m.txn.Number, uint32(m.index), uint32(to.Partition)} {
		v = be.AppendUint32(v, n)
	}
	v = be.AppendUint64(v, uint64(m.source))
	for len(v) < size {
		v = append(v, v[4+len(v)%12])
	}
	be.PutUint32(v, checksum(to.Topic, v[4:]))
	return &kgo.Record{Topic: to.Topic, Partition: to.Partition, Value: v}
}

// AddWrite adds a write to a transaction, and makes its records: one for each source. Its outcome
// is unknown until the caller has seen them acknowledged.
func AddWrite(t *history.TransactionOp, to history.TopicPartition, sources []int64, size int) (records []*kgo.Record) {
	w := history.TxnWrite{TopicPartition: to, Count: int32(len(sources)), Outcome: history.Unknown}
	if n := len(t.Writes); n > 0 {
		w.Index = t.Writes[n-1].Index + t.Writes[n-1].Count
	}
	t.Writes = append(t.Writes, w)
	for i, source := range sources {
		records = append(records, mark{t.Txn, w.Index + int32(i), source}.record(to, size))
	}
	return records
}

// parseMark reads a value that was found in a partition. why is as in history.BadRecord.
func parseMark(in history.TopicPartition, v []byte) (m mark, why string) {
	be := binary.BigEndian
	switch {
	case len(v) < HeaderSize:
		return m, "not ours"
	case be.Uint32(v) != checksum(in.Topic, v[4:]):
		return m, "corrupt"
	case int32(be.Uint32(v[16:])) != in.Partition:
		return m, "misrouted"
	}
	return mark{history.TxnID{Producer: be.Uint32(v[4:]), Number: be.Uint32(v[8:])}, int32(be.Uint32(v[12:])), int64(be.Uint64(v[20:]))}, ""
}

// ReadOf sums up the records that a consumer was given of one partition.
func ReadOf(in history.TopicPartition, records []*kgo.Record) *history.TxnReadOp {
	read := &history.TxnReadOp{TopicPartition: in}
	for _, r := range records {
		m, why := parseMark(in, r.Value)
		if why != "" {
			read.Bad = append(read.Bad, history.BadRecord{Offset: r.Offset, Why: why})
			continue
		}
		one := history.TxnSpan{
			Offset: r.Offset, Count: 1, Txn: m.txn, Index: m.index, Source: m.source,
			Producer: history.ProducerEpoch{ID: r.ProducerID, Epoch: r.ProducerEpoch},
		}
		if n := len(read.Spans); n > 0 && behind(read.Spans[n-1]) == one {
			read.Spans[n-1].Count++
		} else {
			read.Spans = append(read.Spans, one)
		}
	}
	return read
}

// behind is the record that would continue a span.
func behind(s history.TxnSpan) history.TxnSpan {
	s.Offset, s.Index = s.Offset+int64(s.Count), s.Index+s.Count
	if s.Source != NoSource {
		s.Source += int64(s.Count)
	}
	s.Count = 1
	return s
}
