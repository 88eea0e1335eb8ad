package script

import (
	"bytes"
	"encoding/binary"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/decompress"
	"soak/workloads/internal/varied"
)

// Why a batch must be refused.
const (
	keyless  = "a record has no key"
	tooLarge = "it is larger than max.message.bytes"
	damaged  = "its checksum is wrong"
)

// idHeader holds a record's batch and index, since a tombstone has no value that could.
const idHeader = "id"

var (
	decompressor = decompress.Franz{}
	// Older versions of Produce and Fetch know these codecs. The error is for unknown ones.
	snappy, _ = kgo.DefaultCompressor(kgo.SnappyCompression())
	gzip, _   = kgo.DefaultCompressor(kgo.GzipCompression())
)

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

// encode gives the same bytes for each attempt of a batch.
func encode(w *history.KeyedWriteOp) []byte {
	b := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: int32(len(w.Records) - 1), NumRecords: int32(len(w.Records)),
		FirstTimestamp: w.Records[0].Time, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
	}
	if w.Producer.ID >= 0 {
		b.ProducerID, b.ProducerEpoch, b.FirstSequence = w.Producer.ID, w.Producer.Epoch, w.Sequence
	}
	for i, r := range w.Records {
		b.MaxTimestamp = max(b.MaxTimestamp, r.Time)
		b.Records = appendRecord(b.Records, w, int32(i))
	}
	const transactional = 0x10
	if w.Txn != 0 {
		b.Attributes |= transactional
	}
	if w.Batch%4 == 0 && w.Invalid != tooLarge {
		compressor := snappy
		if w.Batch%64 == 0 { // it takes a hundred times as long
			compressor = gzip
		}
		packed, codec := compressor.Compress(new(bytes.Buffer), b.Records)
		b.Records, b.Attributes = packed, b.Attributes|int16(codec)
	}
	if w.Invalid == damaged {
		return varied.Seal(b, 1)
	}
	return varied.Seal(b, 0)
}

func appendRecord(dst []byte, w *history.KeyedWriteOp, index int32) []byte {
	written := w.Records[index]
	r := kmsg.Record{
		TimestampDelta64: written.Time - w.Records[0].Time, OffsetDelta: index, Key: keyOf(written.Key),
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
	return varied.AppendRecord(dst, r)
}

// seen describes a record of a response.
func seen(r *kgo.Record) history.KeyedSeen {
	s := history.KeyedSeen{Offset: r.Offset, LeaderEpoch: r.LeaderEpoch}
	s.Tombstone, s.Time = r.Value == nil, r.Timestamp.UnixMilli()
	if len(r.Headers) != 1 || r.Headers[0].Key != idHeader || len(r.Headers[0].Value) != 8 {
		s.Bad = "headers"
		return s
	}
	id := r.Headers[0].Value
	s.Batch, s.Index = binary.BigEndian.Uint32(id), int32(binary.BigEndian.Uint32(id[4:]))
	key, _ := strconv.ParseInt(string(r.Key), 10, 32) // 0 if it is no number
	switch s.Key = int32(key); {
	case r.Key == nil || !bytes.Equal(r.Key, keyOf(s.Key)):
		s.Bad = "key"
	case !s.Tombstone && !bytes.Equal(r.Value, valueOf(s.Batch, s.Index)):
		s.Bad = "value"
	}
	return s
}
