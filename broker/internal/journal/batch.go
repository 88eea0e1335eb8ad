package journal

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"soak/broker/partlog/batch"
)

// Batch encodes entries as one record batch, which any consumer can read. time is in ms since 1970.
func Batch(entries []Entry, time int64) []byte {
	var records, record []byte
	for i, e := range entries {
		record = kbin.AppendVarint(append(record[:0], 0, 0), int32(i)) // attributes, time, offset
		record = kbin.AppendVarintBytes(kbin.AppendVarintBytes(record, e.Key), e.Value)
		record = append(record, 0) // headers
		records = kbin.AppendVarintBytes(records, record)
	}
	return batch.Assemble(batch.Header{
		BaseTimestamp: time, MaxTimestamp: time, Records: int32(len(entries)),
		ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}, records)
}

// Replay finds the last entry of each key in a log. Its zero value has read nothing.
type Replay struct {
	Entries int // how many were read
	Bytes   int
	last    map[string][]byte
	// Previous gets the value that each key had before its last, unless it is nil. An injected bug
	// needs it.
	Previous map[string][]byte
}

var errRecord = errors.New("a record is not an entry")

// Read takes whole batches, and returns the offset that follows the last.
func (r *Replay) Read(data []byte) (next int64, err error) {
	if r.last == nil {
		r.last = map[string][]byte{}
	}
	r.Bytes += len(data)
	for len(data) > 0 {
		h, err := batch.Parse(data)
		if err == nil {
			err = r.records(data[batch.HeaderSize:h.Size])
		}
		if err != nil {
			return 0, fmt.Errorf("the batch at offset %d: %w", h.BaseOffset, err)
		}
		data, next = data[h.Size:], h.NextOffset()
	}
	return next, nil
}

func (r *Replay) records(data []byte) error {
	for records := (kbin.Reader{Src: data}); len(records.Src) > 0; r.Entries++ {
		record := kbin.Reader{Src: records.VarintBytes()}
		record.Int8()
		record.Varlong()
		record.Varint()
		key, value := record.VarintBytes(), record.VarintBytes()
		switch {
		case !records.Ok() || !record.Ok():
			return errRecord
		case value == nil:
			delete(r.last, string(key))
			delete(r.Previous, string(key))
		default:
			// A checkpoint repeats values.
			if r.Previous != nil && !bytes.Equal(r.last[string(key)], value) {
				r.Previous[string(key)] = r.last[string(key)]
			}
			r.last[string(key)] = bytes.Clone(value)
		}
	}
	return nil
}

// State lists what is not deleted, ascending by key.
func (r *Replay) State() []Entry {
	var entries []Entry
	for _, key := range slices.Sorted(maps.Keys(r.last)) {
		entries = append(entries, Entry{Key: []byte(key), Value: r.last[key]})
	}
	return entries
}
