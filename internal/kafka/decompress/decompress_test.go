package decompress

import "testing"

func TestZstdWindowsAreReadAsFarAsJavaReadsThem(t *testing.T) {
	for windowLog, isRead := range map[byte]bool{20: true, 26: true, 27: true, 28: false} {
		// A frame without a content size, as Kafka writes it, with one raw block.
		frame := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, (windowLog - 10) << 3, 3<<3 | 1, 0, 0, 'a', 'b', 'c'}
		if records, err := Records(Zstd, frame); (string(records) == "abc") != isRead {
			t.Errorf("a window of 2^%d bytes: %q, %v", windowLog, records, err)
		}
	}
}
