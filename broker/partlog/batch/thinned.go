package batch

import (
	"encoding/binary"
	"math"
	"slices"

	"soak/internal/kafka/decompress"
)

// Compaction takes records out of a batch and leaves its offsets and sequences, as in Kafka. Unlike
// Kafka it leaves no holes: a gap, an empty batch of no producer, spans the batches that went
// whole. So each batch of a log still begins where the one before it ends.

const (
	codecBits        = 0x07
	transactionalBit = 0x10
	horizonBit       = 0x40 // KIP-534
)

// Left is how many records the batch holds now.
func (h Header) Left() int32 { return h.Records - h.Removed }

// Gap reports whether the batch only spans offsets.
func (h Header) Gap() bool { return h.Left() == 0 && !h.Idempotent() }

// Horizon is the time from which the batch's tombstones, or its marker, may be removed. ok is false
// until compaction has set it.
func (h Header) Horizon() (ms int64, ok bool) {
	return h.BaseTimestamp, h.Attributes&horizonBit != 0
}

// WithHorizon is the header with a horizon, which takes the place of the base time.
func (h Header) WithHorizon(ms int64) Header {
	h.Attributes |= horizonBit
	h.BaseTimestamp = ms
	return h
}

// MaxGap is how many offsets one gap can span.
const MaxGap = math.MaxInt32

// NewGap makes a gap from base up to before next. time is the latest of the records that are gone:
// retention goes by it.
func NewGap(base, next int64, leaderEpoch int32, time int64) []byte {
	return Emptied(Header{
		BaseOffset: base, LeaderEpoch: leaderEpoch, Records: int32(next - base), MaxTimestamp: time,
		ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	})
}

// Emptied is a batch without its records. It keeps its producer's sequences, and belongs to no
// transaction any more, so that it needs no marker.
func Emptied(h Header) []byte {
	h.Attributes &^= codecBits | transactionalBit | horizonBit
	h.BaseTimestamp = -1
	return assembleLeft(h, 0, nil)
}

// Stamped is the marker b with a horizon.
func Stamped(b []byte, h Header, horizon int64) []byte {
	return assembleLeft(h.WithHorizon(horizon), h.Left(), b[HeaderSize:])
}

// Thinned is the batch b with only the records that keep chooses, at least one. It is compressed as
// before. to is its header, perhaps with a horizon.
func Thinned(b []byte, h, to Header, keep func(Record) bool) ([]byte, error) {
	var records []byte
	left := int32(0)
	to.MaxTimestamp = math.MinInt64
	err := Each(b, h, func(r Record) {
		if keep(r) {
			records = appendRecord(records, to, r)
			left++
			to.MaxTimestamp = max(to.MaxTimestamp, r.Time)
		}
	})
	switch codec := int8(h.Compression()); {
	case err != nil || codec == 0:
	case decompress.IsStored(codec, b[HeaderSize:]): // so no library has a part in a simulated run
		records = decompress.Stored(codec, records)
	default:
		records, err = decompress.Undo(codec, records)
	}
	if err != nil {
		return nil, err
	}
	return assembleLeft(to, left, records), nil
}

func assembleLeft(h Header, left int32, records []byte) []byte {
	b := Assemble(h, records)
	binary.BigEndian.PutUint32(b[57:], uint32(left))
	binary.BigEndian.PutUint32(b[crcAt:], CRC(b))
	return b
}

// Readable leaves out of whole batches those in which compaction left no record from an offset on.
// kafka-go misreads two empty batches in a row, and does not get past one that ends an answer.
// If nothing is left, last is the last batch.
func Readable(data []byte, from int64) (readable, last []byte) {
	readable, shared := data, true
	for at := 0; at < len(data); {
		h, err := ParseHeader(data[at:])
		if err != nil {
			break
		}
		last = data[at : at+int(h.Size)]
		switch spent := spent(last, h, from); {
		case spent && shared:
			readable, shared = slices.Clip(data[:at]), false
		case !spent && !shared:
			readable = append(readable, last...)
		}
		at += len(last)
	}
	return readable, last
}

func spent(b []byte, h Header, from int64) bool {
	if h.Removed == 0 || h.Left() == 0 || h.BaseOffset >= from {
		return h.Left() == 0
	}
	newest := int64(-1)
	return Each(b, h, func(r Record) { newest = r.Offset }) == nil && newest < from
}
