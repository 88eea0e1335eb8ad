package batch_test

import (
	"bytes"
	"slices"
	"testing"

	"soak/broker/partlog/batch"
	"soak/broker/partlog/batch/batchtest"
	"soak/internal/kafka/decompress"
)

func TestReadableLeavesOutWhatHoldsNothing(t *testing.T) {
	at := func(offset int64, b []byte) []byte {
		batch.SetOffsetAndEpoch(b, offset, 0)
		return b
	}
	full := at(0, batchtest.Keyed(1, 2, "a=0", "b=1", "c=2"))
	h, _ := batch.Parse(full)
	thinned, err := batch.Thinned(full, h, h, func(r batch.Record) bool { return r.Offset == 1 })
	if err != nil {
		t.Fatal(err)
	}
	gap, last := batch.NewGap(3, 9, 0, 1), at(9, batchtest.Keyed(1, 0, "d=9"))
	log := slices.Concat(thinned, gap, last)
	for from, want := range map[int64][]byte{0: slices.Concat(thinned, last), 1: slices.Concat(thinned, last), 2: last} {
		if got, _ := batch.Readable(log, from); !bytes.Equal(got, want) {
			t.Errorf("from %d: %d bytes, want %d", from, len(got), len(want))
		}
	}
	if !bytes.Equal(log, slices.Concat(thinned, gap, last)) {
		t.Error("the batches were changed: they are shared with the cache")
	}
	if got, end := batch.Readable(slices.Concat(thinned, gap), 2); len(got) != 0 || !bytes.Equal(end, gap) {
		t.Errorf("%d bytes are readable, and the last batch has %d", len(got), len(end))
	}
}

func TestThinningKeepsABatchStoredOrCompressed(t *testing.T) {
	first := func(r batch.Record) bool { return r.Offset == 0 }
	plain := batchtest.Keyed(1, 0, "a=0", "b=1")
	h, _ := batch.Parse(plain)
	left, _ := batch.Thinned(plain, h, h, first)
	stored := func(codec int8, records []byte) ([]byte, error) { return decompress.Stored(codec, records), nil }
	for codec := decompress.Gzip; codec <= decompress.Zstd; codec++ {
		for name, pack := range map[string]func(int8, []byte) ([]byte, error){"stored": stored, "compressed": decompress.Undo} {
			h.Attributes = int16(codec)
			records, _ := pack(codec, plain[batch.HeaderSize:])
			want, _ := pack(codec, left[batch.HeaderSize:])
			if got, err := batch.Thinned(batch.Assemble(h, records), h, h, first); err != nil || !bytes.Equal(got[batch.HeaderSize:], want) {
				t.Errorf("codec %d, %s: %x, %v; want the records %x", codec, name, got, err, want)
			}
		}
	}
}

// Records that can be read at all are the same after their batch got a horizon.
func FuzzRecords(f *testing.F) {
	f.Add(batchtest.Keyed(1, 0, "a=0", "b", "=2")[batch.HeaderSize:], uint8(2), int64(5000))
	f.Fuzz(func(t *testing.T, records []byte, more uint8, horizon int64) {
		read := func(b []byte) (h batch.Header, all []batch.Record, err error) {
			if h, err = batch.Parse(b); err == nil {
				err = batch.Each(b, h, func(r batch.Record) { all = append(all, r) })
			}
			return h, all, err
		}
		b := batch.Assemble(batch.Header{Records: int32(more) + 1, BaseTimestamp: 1}, records)
		h, want, err := read(b)
		if err != nil {
			return
		}
		if b, err = batch.Thinned(b, h, h.WithHorizon(horizon), func(batch.Record) bool { return true }); err != nil {
			t.Fatal(err)
		}
		_, got, err := read(b)
		if err != nil || !slices.EqualFunc(got, want, func(a, b batch.Record) bool {
			return a.Offset == b.Offset && a.Time == b.Time && bytes.Equal(a.Key, b.Key) && a.Tombstone == b.Tombstone
		}) {
			t.Fatalf("%v became %v: %v", want, got, err)
		}
	})
}
