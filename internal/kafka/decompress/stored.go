package decompress

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"
)

// The codecs, by their numbers in a batch's attributes.
const (
	Gzip int8 = iota + 1
	Snappy
	LZ4
	Zstd
)

// Stored puts records into a codec's format. Each format has blocks that are stored as they are,
// and only those are used: what real compressors make depends on their release and on the
// processor, and a simulated run's hash must not.
func Stored(codec int8, plain []byte) (out []byte) {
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
	case Gzip:
		out = []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff}
		blocks(func(size int, last byte) {
			out = le.AppendUint16(le.AppendUint16(append(out, last), uint16(size)), ^uint16(size))
		})
		return le.AppendUint32(le.AppendUint32(out, crc32.ChecksumIEEE(plain)), uint32(len(plain)))
	case Snappy:
		const literal = 61 << 2 // its length follows in two bytes
		out = binary.AppendUvarint(nil, uint64(len(plain)))
		blocks(func(size int, _ byte) { out = le.AppendUint16(append(out, literal), uint16(size-1)) })
		return out
	case LZ4:
		const stored = 1 << 31
		out = []byte{0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82} // independent blocks of up to 64 KiB
		blocks(func(size int, _ byte) { out = le.AppendUint32(out, stored|uint32(size)) })
		return le.AppendUint32(out, 0)
	case Zstd:
		out = le.AppendUint32([]byte{0x28, 0xb5, 0x2f, 0xfd, 0xa0}, uint32(len(plain))) // one segment
		blocks(func(size int, last byte) { out = append(out, byte(size<<3)|last, byte(size>>5), byte(size>>13)) })
		return out
	}
	return plain
}

// IsStored reports whether Stored has made the data.
func IsStored(codec int8, data []byte) bool {
	plain, err := Records(codec, data)
	return err == nil && len(data) > len(plain) && bytes.Equal(data, Stored(codec, plain))
}
