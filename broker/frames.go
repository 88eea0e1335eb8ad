package broker

import (
	"sync"

	"soak/broker/core"
)

// largeFrame is the size from which a frame's memory is used again. Under load a leader sends its
// followers gigabytes, and fresh memory for them costs more than the copy.
const largeFrame = 32 << 10

var spareFrames sync.Pool // of *[]byte

// frameFor returns an empty frame with room for a message, in most cases.
func frameFor(m *core.PeerMessage) []byte {
	const head, ofPartition = 128, 64 // generous, so that the frame need not grow
	size := head
	if m.FetchResp != nil {
		for _, t := range m.FetchResp.Resp.Topics {
			for i := range t.Partitions {
				size += ofPartition + len(t.Partitions[i].RecordBatches)
			}
		}
	}
	if size < largeFrame {
		return make([]byte, 0, size)
	}
	if spare, ok := spareFrames.Get().(*[]byte); ok && cap(*spare) >= size {
		return (*spare)[:0]
	}
	return make([]byte, 0, size+size/4) // the next may be a little larger
}

// recycle takes a frame that nobody reads any more.
func recycle(frame []byte) {
	if cap(frame) >= largeFrame {
		spareFrames.Put(new(frame))
	}
}
