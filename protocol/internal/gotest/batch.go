package gotest

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/decompress"
)

// record has the fields of the helpers' type of that name.
type record struct {
	Offset     int64
	Time       int64
	Key, Value []byte
	Headers    []kmsg.Header
}

// batch has the fields of the helpers' type of that name.
type batch struct {
	ProducerID    int64
	ProducerEpoch int16
	Sequence      int32
	Attributes    int16
	WrongCRC      bool
	Records       []record
}

const codecBits = 0x07

// readBatch is false for bytes that the helper encode cannot make.
func readBatch(raw []byte) (batch, bool) {
	const afterLength, afterCRC = 12, 21
	var in kmsg.RecordBatch
	if in.ReadFrom(raw) != nil || in.Magic != 2 || int(in.Length) != len(raw)-afterLength {
		return batch{}, false
	}
	b := batch{ProducerID: in.ProducerID, ProducerEpoch: in.ProducerEpoch, Sequence: in.FirstSequence, Attributes: in.Attributes}
	b.WrongCRC = uint32(in.CRC) != crc32.Checksum(raw[afterCRC:], crc32.MakeTable(crc32.Castagnoli))
	data := in.Records
	if codec := int8(in.Attributes & codecBits); codec != 0 {
		var err error
		data, err = decompress.Records(codec, data)
		if err != nil {
			return batch{}, false
		}
	}
	for len(data) > 0 {
		size, n := binary.Varint(data)
		if n <= 0 || size < 0 || size > int64(len(data)-n) {
			return batch{}, false
		}
		var r kmsg.Record
		if r.ReadFrom(data[:n+int(size)]) != nil || int(r.OffsetDelta) != len(b.Records) {
			return batch{}, false
		}
		next := record{Time: in.FirstTimestamp + r.TimestampDelta64, Key: r.Key, Value: r.Value}
		next.Headers = append(next.Headers, r.Headers...)
		b.Records, data = append(b.Records, next), data[n+int(size):]
	}
	count := int32(len(b.Records))
	return b, count > 0 && in.NumRecords == count && in.LastOffsetDelta == count-1
}

// compression is the last argument of the helper encode.
func compression(b batch) string {
	codecs := map[int16]string{1: "Gzip", 2: "Snappy", 3: "Lz4", 4: "Zstd"}
	if name, compressed := codecs[b.Attributes&codecBits]; compressed {
		return ", compressed(kgo." + name + "Compression())"
	}
	return ""
}
