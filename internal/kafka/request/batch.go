package request

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Batch is a record batch as a producer sends it.
type Batch struct {
	By            history.ProducerEpoch // its ID is -1 if the producer is not idempotent
	Sequence      int32
	Transactional bool
	Millis        int64         // the time that the records' deltas count from
	Records       []kmsg.Record // without their lengths and offsets

	Codec    int8 // 0: Compress is not called
	Compress func(codec int8, records []byte) []byte
	Damaged  bool // its checksum is wrong
	Control  bool // it has the bit of a marker
}

// The layout of a batch (KIP-98), in bytes from its start, and an attribute.
const (
	afterLength, checksumAt, afterChecksum, recordsAt = 12, 17, 21, 61

	transactionalBit, controlBit = 0x10, 0x20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Encode returns the batch's bytes, as a Produce request carries them.
func (b Batch) Encode() []byte {
	out := kmsg.RecordBatch{
		Magic:                2,
		Attributes:           b.attributes(),
		PartitionLeaderEpoch: -1,
		LastOffsetDelta:      int32(len(b.Records) - 1),
		FirstTimestamp:       b.Millis,
		MaxTimestamp:         b.Millis,
		ProducerID:           -1,
		ProducerEpoch:        -1,
		FirstSequence:        -1,
		NumRecords:           int32(len(b.Records)),
		Records:              encodeRecords(b.Records),
	}
	for _, r := range b.Records {
		out.MaxTimestamp = max(out.MaxTimestamp, b.Millis+r.TimestampDelta64)
	}
	if b.By.ID >= 0 {
		out.ProducerID, out.ProducerEpoch = b.By.ID, b.By.Epoch
		out.FirstSequence = b.Sequence
	}
	if b.Codec != 0 {
		out.Records = b.Compress(b.Codec, out.Records)
	}
	raw := Seal(out)
	if b.Damaged {
		binary.BigEndian.PutUint32(raw[checksumAt:], binary.BigEndian.Uint32(raw[checksumAt:])+1)
	}
	return raw
}

// attributes returns the bits of the batch's header: its codec, and its flags.
func (b Batch) attributes() int16 {
	bits := int16(b.Codec)
	if b.Transactional {
		bits |= transactionalBit
	}
	if b.Control {
		bits |= controlBit
	}
	return bits
}

// encodeRecords numbers the records of a batch, and encodes each behind its length.
func encodeRecords(records []kmsg.Record) []byte {
	var all, one []byte
	for i, r := range records {
		r.OffsetDelta = int32(i)
		one = r.AppendTo(one[:0])
		body := one[1:] // kmsg has written r.Length first, which is 0 and takes one byte
		all = binary.AppendVarint(all, int64(len(body)))
		all = append(all, body...)
	}
	return all
}

// Seal encodes a batch with its length and its checksum.
func Seal(b kmsg.RecordBatch) []byte {
	b.Length = int32(recordsAt - afterLength + len(b.Records))
	raw := b.AppendTo(make([]byte, 0, recordsAt+len(b.Records)))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[afterChecksum:], castagnoli))
	return raw
}
