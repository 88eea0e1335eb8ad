package simulated

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/protocol"
	"soak/workloads/transactions/internal/script"
)

// Layout of a record batch, in bytes from its start.
const (
	lengthEnd    = 12
	checksumAt   = 17
	attributesAt = 21
	recordsAt    = 61

	transactional = 0x10 // an attribute
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// batchOf makes a transactional batch.
func batchOf(values [][]byte, now int64, by history.ProducerEpoch, sequence int32, codec script.Codec) []byte {
	millis := now / int64(time.Millisecond)
	number, records := frame(codec, protocol.AppendBatch(nil, millis, values...)[recordsAt:])
	b := kmsg.RecordBatch{
		Length: int32(recordsAt - lengthEnd + len(records)), PartitionLeaderEpoch: -1, Magic: 2, Attributes: transactional | number,
		LastOffsetDelta: int32(len(values) - 1), FirstTimestamp: millis, MaxTimestamp: millis,
		ProducerID: by.ID, ProducerEpoch: by.Epoch, FirstSequence: sequence, NumRecords: int32(len(values)), Records: records,
	}
	raw := b.AppendTo(make([]byte, 0, recordsAt+len(records)))
	binary.BigEndian.PutUint32(raw[checksumAt:], crc32.Checksum(raw[attributesAt:], castagnoli))
	return raw
}

// frame puts records into a codec's format, and returns the codec's number. Each format has blocks
// that are stored as they are, and only those are used: what real compressors make depends on the
// processor, and a run's hash must not.
func frame(codec script.Codec, plain []byte) (number int16, out []byte) {
	le := binary.LittleEndian
	blocks := func(header func(size int, last byte)) {
		left := len(plain)
		for block := range slices.Chunk(plain, math.MaxUint16) {
			var last byte
			if left -= len(block); left == 0 {
				last = 1
			}
			header(len(block), last)
			out = append(out, block...)
		}
	}
	switch codec {
	case "gzip":
		out = []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff}
		blocks(func(size int, last byte) {
			out = le.AppendUint16(le.AppendUint16(append(out, last), uint16(size)), ^uint16(size))
		})
		return 1, le.AppendUint32(le.AppendUint32(out, crc32.ChecksumIEEE(plain)), uint32(len(plain)))
	case "snappy":
		const literal = 61 << 2 // its length follows in two bytes
		out = binary.AppendUvarint(nil, uint64(len(plain)))
		blocks(func(size int, _ byte) { out = le.AppendUint16(append(out, literal), uint16(size-1)) })
		return 2, out
	case "lz4":
		const stored = 1 << 31
		out = []byte{0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82} // independent blocks of up to 64 KiB
		blocks(func(size int, _ byte) { out = le.AppendUint32(out, stored|uint32(size)) })
		return 3, le.AppendUint32(out, 0)
	case "zstd":
		out = le.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, 0xa0}, uint32(len(plain))) // one segment
		blocks(func(size int, last byte) { out = append(out, byte(size<<3)|last, byte(size>>5), byte(size>>13)) })
		return 4, out
	}
	return 0, plain
}
