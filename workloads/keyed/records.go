package keyed

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// Why a batch must be refused.
const (
	keyless  = "a record has no key"
	tooLarge = "it is larger than max.message.bytes"
	damaged  = "its checksum is wrong"
)

// idHeader holds a record's batch and index, since a tombstone has no value that could.
const idHeader = "id"

var decompressor = decompress.Franz{}

// keyOf is empty for the key 0. That is a key, as an empty value is no tombstone.
func keyOf(key int32) []byte {
	if key == 0 {
		return []byte{}
	}
	return strconv.AppendInt(nil, int64(key), 10)
}

func idOf(batch uint32, index int32) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, batch), uint32(index))
}

// valueOf is empty for every fifth record.
func valueOf(batch uint32, index int32) []byte {
	return bytes.Repeat(idOf(batch, index), int((batch+uint32(index))%5))
}

// encode gives the same bytes for each attempt of a batch. Simulations need portable ones, made
// without a compression library, whose output may depend on the processor.
func encode(w *history.KeyedWriteOp, portable bool) []byte {
	b := request.Batch{
		By: w.Producer, Sequence: w.Sequence, Transactional: w.Txn != 0, Millis: w.Records[0].Time,
		Compress: compress, Damaged: w.Invalid == damaged,
	}
	if portable {
		b.Compress = decompress.Stored
	}
	for i := range w.Records {
		b.Records = append(b.Records, record(w, int32(i)))
	}
	switch { // older versions of Produce and Fetch know only these codecs
	case w.Invalid == tooLarge:
	case w.Batch%64 == 0: // it takes a hundred times as long
		b.Codec = decompress.Gzip
	case w.Batch%4 == 0:
		b.Codec = decompress.Snappy
	}
	return b.Encode()
}

func compress(codec int8, records []byte) []byte {
	packed, _ := decompress.Undo(codec, records) // the error is for unknown codecs
	return packed
}

func record(w *history.KeyedWriteOp, index int32) kmsg.Record {
	written := w.Records[index]
	r := kmsg.Record{
		TimestampDelta64: written.Time - w.Records[0].Time, Key: keyOf(written.Key),
		Headers: []kmsg.Header{{Key: idHeader, Value: idOf(w.Batch, index)}},
	}
	if !written.Tombstone {
		r.Value = valueOf(w.Batch, index)
	}
	switch last := int(index) == len(w.Records)-1; {
	case last && w.Invalid == keyless:
		r.Key = nil
	case last && w.Invalid == tooLarge:
		r.Value = make([]byte, largestBatch)
	}
	return r
}

// seen describes a record of a response.
func seen(r *kgo.Record) history.KeyedSeen {
	s := history.KeyedSeen{Offset: r.Offset, LeaderEpoch: r.LeaderEpoch}
	s.Tombstone, s.Time = r.Value == nil, r.Timestamp.UnixMilli()
	if len(r.Headers) != 1 || r.Headers[0].Key != idHeader || len(r.Headers[0].Value) != 8 {
		s.Bad, s.Detail = "headers", fmt.Sprintf("it has %.40q, and each record was written with one header %q of 8 bytes", r.Headers[:min(len(r.Headers), 3)], idHeader)
		return s
	}
	id := r.Headers[0].Value
	s.Batch, s.Index = binary.BigEndian.Uint32(id), int32(binary.BigEndian.Uint32(id[4:]))
	key, _ := strconv.ParseInt(string(r.Key), 10, 32) // 0 if it is no number
	switch s.Key = int32(key); {
	case r.Key == nil || !bytes.Equal(r.Key, keyOf(s.Key)):
		s.Bad, s.Detail = "key", fmt.Sprintf("it has %.40q, and each key was written as a number", r.Key)
	case !s.Tombstone && !bytes.Equal(r.Value, valueOf(s.Batch, s.Index)):
		s.Bad, s.Detail = "value", fmt.Sprintf("it has %.40q instead of %.40q", r.Value, valueOf(s.Batch, s.Index))
	}
	return s
}
