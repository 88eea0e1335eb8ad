package workloads

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"sync"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
)

// valueHeader tells the records of a run apart.
type valueHeader [gen.HeaderSize]byte

// attempts follows the records that are watched. franz-go hides its retries, its sequences, and the
// errors that it takes for success.
type attempts struct {
	mu      sync.Mutex
	of      map[valueHeader]watchedRecord
	batches map[batchKey]*watchedBatch
}

type watchedRecord struct {
	attempts int
	batch    *watchedBatch // nil before the first
}

type watchedBatch struct {
	key  batchKey
	wire *history.ProduceWire // nil until it is written to a connection
}

// batchKey finds a batch again in a request, so that nothing must be decompressed.
type batchKey struct {
	size int
	sum  uint32
}

func keyOfBatch(payload []byte) batchKey { return batchKey{len(payload), crc32.ChecksumIEEE(payload)} }

func (a *attempts) begin(value []byte) valueHeader {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.of == nil {
		a.of, a.batches = map[valueHeader]watchedRecord{}, map[batchKey]*watchedBatch{}
	}
	a.of[valueHeader(value)] = watchedRecord{}
	return valueHeader(value)
}

// end stops watching an operation's records, and notes how they were sent. If franz-go has split
// them, the first batch with an error stands for all, or else the first.
func (a *attempts) end(records []valueHeader, p *history.ProduceOp) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, h := range records {
		r := a.of[h]
		delete(a.of, h)
		if r.batch == nil {
			continue
		}
		delete(a.batches, r.batch.key)
		p.Retried = p.Retried || r.attempts > 1
		if w := r.batch.wire; w != nil && (p.Wire == nil || p.Wire.Code == 0 && w.Code != 0) {
			p.Wire = new(*w)
		}
	}
}

// written takes a batch of a request. It returns where its code belongs, nil if nobody watches it.
func (a *attempts) written(batch *kmsg.RecordBatch) *history.ProduceWire {
	key := keyOfBatch(batch.Records)
	a.mu.Lock()
	defer a.mu.Unlock()
	b := a.batches[key]
	if b == nil {
		return nil
	}
	producer := history.ProducerEpoch{ID: batch.ProducerID, Epoch: batch.ProducerEpoch}
	if b.wire == nil || b.wire.Producer != producer || b.wire.Sequence != batch.FirstSequence {
		b.wire = &history.ProduceWire{Producer: producer, Sequence: batch.FirstSequence}
	}
	return b.wire
}

func (a *attempts) answered(w *history.ProduceWire, code int16) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w.Code = code
}

// count takes the records of a batch that is about to be sent.
func (a *attempts) count(records []byte, key batchKey) {
	a.mu.Lock()
	defer a.mu.Unlock()
	b := cmp.Or(a.batches[key], &watchedBatch{key: key})
	for batch := (kbin.Reader{Src: records}); len(batch.Src) > 0; {
		r := kbin.Reader{Src: batch.VarintBytes()}
		r.Int8()        // attributes
		r.Varlong()     // time
		r.Varint()      // offset
		r.VarintBytes() // key
		if value := r.VarintBytes(); len(value) >= gen.HeaderSize {
			if was, watched := a.of[valueHeader(value)]; watched {
				if was.batch != nil && was.batch != b {
					delete(a.batches, was.batch.key)
				}
				a.of[valueHeader(value)], a.batches[key] = watchedRecord{was.attempts + 1, b}, b
			}
		}
	}
}

// countingCompressor counts attempts, because franz-go compresses a batch anew for each request.
// On the connection, its records could be read only by decompressing them.
type countingCompressor struct {
	inner    kgo.Compressor // nil: no compression
	attempts *attempts
}

func (c countingCompressor) Compress(dst *bytes.Buffer, records []byte, flags ...kgo.CompressFlag) ([]byte, kgo.CompressionCodecType) {
	payload, codec := records, kgo.CodecNone
	if c.inner != nil { // franz-go too sends whichever is shorter
		if packed, by := c.inner.Compress(dst, records, flags...); packed != nil && len(packed) < len(records) {
			payload, codec = packed, by
		}
	}
	c.attempts.count(records, keyOfBatch(payload))
	return payload, codec
}
