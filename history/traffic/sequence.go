package traffic

import (
	"cmp"
	"math"
)

// NextSequence is the sequence that follows a batch. After the highest int32 comes 0.
func NextSequence(first, records int32) int32 { return (first + records) & math.MaxInt32 }

// CompareSequences is negative if a producer uses a before b, and positive if after. Of two
// sequences that are more than half of all apart, the lower one has wrapped around.
func CompareSequences(a, b int32) int {
	const half = 1 << 30
	if distance := int64(a) - int64(b); distance > half || distance < -half {
		return cmp.Compare(b, a)
	}
	return cmp.Compare(a, b)
}
