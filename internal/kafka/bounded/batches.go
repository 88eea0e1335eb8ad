package bounded

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/kafka/decompress"
)

// Where the fields of a batch begin. Formats 0 and 1 have their length and magic there, too.
const (
	lengthAt     = 8
	bodyAt       = 12
	magicAt      = 16
	checksumAt   = 17
	attributesAt = 21
	countAt      = 57
	recordsAt    = 61

	codecBits = 0x07
)

// About what the libraries take in memory, beside the contents.
const (
	recordBytes = 160
	headerBytes = 40
)

var (
	be         = binary.BigEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	// inflating keeps the connections that get the same huge batch from opening it all at once.
	inflating = make(chan struct{}, 2)
)

// open checks the bytes of a field, if the library decodes them.
func (w *walk) open(name string, b []byte) {
	switch {
	case name == "RecordBatches" && w.library != 0:
		w.batches(b, false)
	case name == "MemberAssignment" && w.library == KafkaGo:
		r := kbin.Reader{Src: b}
		r.Int16() // its version
		w.charge(recordBytes * int64(w.fitting("the assigned topics", int64(r.Int32()), len(b))))
	}
}

// batches includes a last one that is cut off, as kafka-go reads it as far as it goes.
func (w *walk) batches(b []byte, nested bool) {
	for len(b) > magicAt && w.ok() {
		one := b[:min(bodyAt+int64(be.Uint32(b[lengthAt:])), int64(len(b)))]
		switch b = b[len(one):]; {
		case len(one) <= magicAt:
			return
		case one[magicAt] < 2:
			if w.library == KafkaGo || crc32.ChecksumIEEE(one[magicAt:]) == be.Uint32(one[bodyAt:]) {
				w.message(one, nested)
			}
		case len(one) < recordsAt:
		case w.library == KafkaGo || crc32.Checksum(one[attributesAt:], castagnoli) == be.Uint32(one[checksumAt:]):
			w.records(int32(be.Uint32(one[countAt:])), w.inflate(int8(one[attributesAt+1]&codecBits), one[recordsAt:]))
		}
	}
}

// message is of format 0 or 1. The value of a compressed one holds more of them.
func (w *walk) message(b []byte, nested bool) {
	r := kbin.Reader{Src: b[magicAt:]}
	magic, codec := r.Int8(), r.Int8()&codecBits
	r.Span(8 * int(magic)) // the timestamp
	r.NullableBytes()      // the key
	switch w.charge(recordBytes); {
	case codec == 0:
	case nested:
		w.fail(errors.New("a compressed message holds another one"))
	default:
		w.batches(w.inflate(codec, r.NullableBytes()), true)
	}
}

// inflate leaves it to the library to report damage.
func (w *walk) inflate(codec int8, b []byte) []byte {
	if codec == 0 {
		return b
	}
	inflating <- struct{}{}
	defer func() { <-inflating }()
	b, err := decompress.Records(codec, b)
	if errors.Is(err, kgo.ErrMaxDecompress) {
		w.fail(fmt.Errorf("a batch decompresses to more than %d MiB, %w", decompress.Max>>20, errLimit))
	}
	w.charge(int64(len(b)))
	return b
}

func (w *walk) records(count int32, b []byte) {
	w.charge(recordBytes * min(int64(max(count, 0)), int64(len(b))))
	for all := (kbin.Reader{Src: b}); len(all.Src) > 0 && w.ok(); {
		r, length := &all, all.Varint() // kafka-go ignores a record's length
		if w.library == FranzGo {
			r = &kbin.Reader{Src: all.Span(int(length))}
		}
		r.Int8()        // attributes
		r.Varlong()     // timestamp
		r.Varlong()     // offset
		r.VarintBytes() // key
		r.VarintBytes() // value
		headers := min(max(r.Varlong(), 0), maxDecoded)
		if w.library == FranzGo && headers > int64(len(r.Src)) {
			return // it reports that itself
		}
		for w.charge(headers * headerBytes); headers > 0 && r.Ok(); headers-- {
			r.VarintBytes()
			r.VarintBytes()
		}
	}
}
