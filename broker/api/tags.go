package api

import (
	"encoding/binary"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Tagged fields (KIP-482) of a partition in a follower's fetch and its answer. Each holds an offset
// in 8 bytes, big-endian, and is left out if that is 0.
const (
	// FloorTag is the offset below which the sender has stored that DeleteRecords deleted all.
	FloorTag = 10003
	// EverywhereTag is the offset up to which every replica has the log, as its leader knows.
	EverywhereTag = 10004
)

// SetOffsetTag sets one of these fields.
func SetOffsetTag(tags *kmsg.Tags, tag uint32, offset int64) {
	if offset > 0 {
		tags.Set(tag, binary.BigEndian.AppendUint64(nil, uint64(offset)))
	}
}

// OffsetTag reads one of these fields.
func OffsetTag(tags *kmsg.Tags, tag uint32) (offset int64) {
	if tags.Len() == 0 {
		return 0
	}
	tags.Each(func(t uint32, v []byte) {
		if t == tag && len(v) == 8 {
			offset = int64(binary.BigEndian.Uint64(v))
		}
	})
	return offset
}
