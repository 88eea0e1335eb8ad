package decompress

import (
	"bytes"
	"math"
	"testing"
)

// The libraries' decoders must read what Stored frames, also where it needs a second block.
func TestStoredIsReadBackAndToldFromCompressed(t *testing.T) {
	for codec := Gzip; codec <= Zstd; codec++ {
		for _, size := range []int{1, 1000, math.MaxUint16, math.MaxUint16 + 1, 3 * math.MaxUint16} {
			plain := bytes.Repeat([]byte("records"), size)[:size]
			stored := Stored(codec, plain)
			if got, err := Records(codec, stored); err != nil || !bytes.Equal(got, plain) || !IsStored(codec, stored) {
				t.Errorf("codec %d: %d bytes are read back as %d: %v", codec, size, len(got), err)
			}
		}
		compressed, err := Undo(codec, bytes.Repeat([]byte("records"), 1000))
		if err != nil || IsStored(codec, compressed) {
			t.Errorf("codec %d: compressed records count as stored, or: %v", codec, err)
		}
	}
}
