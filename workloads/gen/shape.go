package gen

import (
	"math/bits"
	"strconv"
)

// Compressions are Kafka's codecs, each at the index of its number in a batch.
var Compressions = []string{"none", "gzip", "snappy", "lz4", "zstd"}

// MostKeys keeps a key within the bytes that RecordBytes allows for it.
const MostKeys = 1_000_000

// Shape makes a producer's records look like a user's. With the zero value they all have one size
// and no key, and only idempotent producers compress them.
type Shape struct {
	SmallestValue int    // in bytes; 0: every value has the largest size
	Keys          int    // how many distinct ones there are
	Compression   string // one of Compressions
}

// ValueBytes is the size of the value for which a number was drawn. Each power of two is about
// equally likely, as most records of real traffic are small.
func (s Shape) ValueBytes(largest int, drawn uint64) int {
	if s.SmallestValue == 0 {
		return largest
	}
	doublings := bits.Len(uint((largest - 1) / s.SmallestValue))
	low := s.SmallestValue << (drawn % uint64(max(doublings, 1)))
	high := min(2*low, largest)
	return low + int(drawn>>32%uint64(high-low+1))
}

// Key is that of the record for which a number was drawn; nil if records have none.
func (s Shape) Key(drawn uint64) []byte {
	if s.Keys == 0 {
		return nil
	}
	return strconv.AppendUint([]byte("key-"), drawn>>8%uint64(s.Keys), 10)
}

// RecordBytes is the most that a record's key and value take in a batch. Values are random, so a
// codec can make them a little larger.
func (s Shape) RecordBytes(largest int) int {
	const key, frame, growth = 12, 64, 64
	size := largest
	if s.Keys > 0 {
		size += key
	}
	if s.Compression != "" {
		size += frame + largest/growth
	}
	return size
}
