package wire

import (
	"bufio"
	"bytes"
	"testing"
)

// A request of 90 MiB once went through a buffer of 64 MiB, which no budget counted afterwards.
func TestAFrameOutgrowsLittleMemory(t *testing.T) {
	const buffer = 64
	for size := minRequest; size < 1<<20; size += size/3 + 1 {
		var held, outgrown int
		frame, err := ReadFrame(bufio.NewReaderSize(bytes.NewReader(make([]byte, size)), buffer), size, func(more int) error {
			if held+more > Growth*max(held, buffer) {
				t.Errorf("of %d bytes, %d have come, and %d more are taken", size, held, more)
			}
			held, outgrown = held+more, outgrown+held
			return nil
		})
		if err != nil || len(frame) != size || held != size || outgrown > size/(Growth-1)+Growth {
			t.Errorf("%d bytes: %d are held and %d outgrown; %v", size, held, outgrown, err)
		}
	}
}
