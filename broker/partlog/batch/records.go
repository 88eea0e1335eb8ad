package batch

import (
	"encoding/binary"
	"errors"
	"fmt"

	"soak/internal/kafka/decompress"
)

var errRecords = errors.New("the records cannot be read")

// Record is one record of a batch. Its slices point into the batch, or into its decompressed copy.
type Record struct {
	Offset    int64
	Time      int64  // ms since 1970
	Key       []byte // nil: it has none
	Tombstone bool   // its value is null

	attributes byte
	rest       []byte // key, value and headers, as encoded
}

// Size is about how many bytes the record takes without compression.
func (r Record) Size() int { return len(r.rest) + 4 }

// payload is the encoded records of the whole batch b, decompressed.
func payload(b []byte, h Header) ([]byte, error) {
	if codec := h.Compression(); codec != 0 {
		return decompress.Records(int8(codec), b[HeaderSize:])
	}
	return b[HeaderSize:], nil
}

// Each calls f with the records of the whole batch b, in order. It fails unless they are as many as
// the header says, with ascending offsets inside the batch's. f may have been called by then.
func Each(b []byte, h Header, f func(Record)) error {
	records, err := payload(b, h)
	if err != nil {
		return err
	}
	next := h.BaseOffset
	for range h.Left() {
		var r Record
		if r, records, err = cutRecord(records, h); err != nil {
			return err
		}
		if r.Offset < next || r.Offset >= h.NextOffset() {
			return fmt.Errorf("%w: offset %d is out of place", errRecords, r.Offset)
		}
		next = r.Offset + 1
		f(r)
	}
	if len(records) > 0 {
		return fmt.Errorf("%w: %d bytes follow the last", errRecords, len(records))
	}
	return nil
}

// cutRecord reads the first of encoded records.
func cutRecord(records []byte, h Header) (r Record, others []byte, err error) {
	b, others, ok := cutBytes(records)
	if !ok || len(b) == 0 {
		return r, nil, errRecords
	}
	r.attributes, b = b[0], b[1:]
	later, n := binary.Varint(b)
	if n <= 0 {
		return r, nil, errRecords
	}
	delta, m := binary.Varint(b[n:])
	if m <= 0 {
		return r, nil, errRecords
	}
	r.Offset, r.Time, r.rest = h.BaseOffset+delta, h.BaseTimestamp+later, b[n+m:]
	if h.Control() {
		r.Time = h.MaxTimestamp // a marker's base time may be its horizon
	}
	if r.Key, b, ok = cutBytes(r.rest); !ok {
		return r, nil, errRecords
	}
	value, _, ok := cutBytes(b)
	if !ok {
		return r, nil, errRecords
	}
	r.Tombstone = value == nil
	return r, others, nil
}

// cutBytes reads a field that begins with its length. A negative length means null.
func cutBytes(b []byte) (field, rest []byte, ok bool) {
	size, n := binary.Varint(b)
	switch {
	case n <= 0 || size > int64(len(b)-n):
		return nil, nil, false
	case size < 0:
		return nil, b[n:], true
	}
	return b[n : n+int(size)], b[n+int(size):], true
}

// appendRecord encodes a record for a batch with the header h.
func appendRecord(b []byte, h Header, r Record) []byte {
	var room [1 + 2*binary.MaxVarintLen64]byte
	head := append(room[:0], r.attributes)
	head = binary.AppendVarint(head, r.Time-h.BaseTimestamp)
	head = binary.AppendVarint(head, r.Offset-h.BaseOffset)
	b = binary.AppendVarint(b, int64(len(head)+len(r.rest)))
	return append(append(b, head...), r.rest...)
}
