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

// Encode gives the batch's bytes.
func (b Batch) Encode() []byte {
	out := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, Attributes: int16(b.Codec), LastOffsetDelta: int32(len(b.Records) - 1), NumRecords: int32(len(b.Records)),
		FirstTimestamp: b.Millis, MaxTimestamp: b.Millis, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
	}
	if b.By.ID >= 0 {
		out.ProducerID, out.ProducerEpoch, out.FirstSequence = b.By.ID, b.By.Epoch, b.Sequence
	}
	if b.Transactional {
		out.Attributes |= transactionalBit
	}
	if b.Control {
		out.Attributes |= controlBit
	}
	var one []byte
	for i, r := range b.Records {
		r.OffsetDelta, out.MaxTimestamp = int32(i), max(out.MaxTimestamp, b.Millis+r.TimestampDelta64)
		one = r.AppendTo(one[:0]) // its first byte is the length 0
		out.Records = append(binary.AppendVarint(out.Records, int64(len(one)-1)), one[1:]...)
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

// Seal encodes a batch with its length and its checksum.
func Seal(b kmsg.RecordBatch) []byte {
	b.Length = int32(recordsAt - afterLength + len(b.Records))
	raw := b.AppendTo(make([]byte, 0, recordsAt+len(b.Records)))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[afterChecksum:], castagnoli))
	return raw
}
