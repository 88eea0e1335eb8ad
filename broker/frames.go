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
	if m.Fetch != nil {
		for _, t := range m.Fetch.Req.Topics {
			size += ofPartition * len(t.Partitions)
		}
	}
	if m.FetchResp != nil {
		for _, t := range m.FetchResp.Resp.Topics {
			for i := range t.Partitions {
				size += ofPartition + len(t.Partitions[i].RecordBatches)
			}
		}
	}
	return newFrame(size)[:0]
}

// newFrame returns size bytes of any content.
func newFrame(size int) []byte {
	if size < largeFrame {
		return make([]byte, size)
	}
	if spare, ok := spareFrames.Get().(*[]byte); ok && cap(*spare) >= size {
		return (*spare)[:size]
	}
	return make([]byte, size, size+size/4) // the next may be a little larger
}

// recycle takes a frame that nobody reads any more.
func recycle(frame []byte) {
	if cap(frame) >= largeFrame {
		spareFrames.Put(new(frame))
	}
}
