package workloads

import (
	"bytes"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/workloads/gen"
)

// valueHeader tells the records of a run apart.
type valueHeader [gen.HeaderSize]byte

// attempts counts how often franz-go sends the records that are watched. It hides its retries.
type attempts struct {
	mu sync.Mutex
	of map[valueHeader]int
}

func (a *attempts) begin(value []byte) valueHeader {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.of == nil {
		a.of = map[valueHeader]int{}
	}
	a.of[valueHeader(value)] = 0
	return valueHeader(value)
}

// end stops watching records, and returns the most attempts of one.
func (a *attempts) end(records []valueHeader) (most int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, h := range records {
		most = max(most, a.of[h])
		delete(a.of, h)
	}
	return most
}

// count takes the records of a batch that is about to be sent.
func (a *attempts) count(records []byte) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for batch := (kbin.Reader{Src: records}); len(batch.Src) > 0; {
		r := kbin.Reader{Src: batch.VarintBytes()}
		r.Int8()        // attributes
		r.Varlong()     // time
		r.Varint()      // offset
		r.VarintBytes() // key
		if value := r.VarintBytes(); len(value) >= gen.HeaderSize {
			if n, watched := a.of[valueHeader(value)]; watched {
				a.of[valueHeader(value)] = n + 1
			}
		}
	}
}

// countingCompressor counts attempts, because franz-go compresses a batch anew for each request.
// Reading the requests off the connection would copy every byte.
type countingCompressor struct {
	inner    kgo.Compressor // nil: no compression
	attempts *attempts
}

func (c countingCompressor) Compress(dst *bytes.Buffer, records []byte, flags ...kgo.CompressFlag) ([]byte, kgo.CompressionCodecType) {
	c.attempts.count(records)
	if c.inner == nil {
		return records, kgo.CodecNone
	}
	return c.inner.Compress(dst, records, flags...)
}
