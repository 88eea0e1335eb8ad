package batchtest

import (
	"encoding/binary"
	"strings"

	"soak/broker/partlog/batch"
	"soak/internal/kafka/decompress"
)

// Keyed builds a batch of records written as "key=value", "key" for a tombstone, or "=value" for
// one without a key. The first has the time ms, and each is a millisecond later than the last.
func Keyed(ms int64, codec int8, entries ...string) []byte {
	field := func(b []byte, s string, there bool) []byte {
		if !there {
			return binary.AppendVarint(b, -1)
		}
		return append(binary.AppendVarint(b, int64(len(s))), s...)
	}
	var records []byte
	for i, e := range entries {
		key, value, valued := strings.Cut(e, "=")
		r := binary.AppendVarint([]byte{0}, int64(i)) // attributes, timestamp delta
		r = binary.AppendVarint(r, int64(i))          // offset delta
		r = append(field(field(r, key, key != ""), value, valued), 0)
		records = append(binary.AppendVarint(records, int64(len(r))), r...)
	}
	if codec != 0 {
		var err error
		if records, err = decompress.Undo(codec, records); err != nil {
			panic(err)
		}
	}
	return batch.Assemble(batch.Header{
		Attributes: int16(codec), BaseTimestamp: ms, MaxTimestamp: ms + int64(len(entries)) - 1,
		ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1, Records: int32(len(entries)),
	}, records)
}
