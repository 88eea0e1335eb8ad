package tap

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
)

const (
	sizeBytes = 4
	// answerHead is the size and the correlation id, with which each answer begins.
	answerHead = 2 * sizeBytes
	// maxFrame is above any answer that Soak's clients ask for.
	maxFrame = 256 << 20
)

func correlationOf(answer []byte) uint32 { return binary.BigEndian.Uint32(answer[sizeBytes:]) }

// readFrame takes memory as the bytes come, so that a wrong size costs nothing.
func readFrame(r io.Reader) ([]byte, error) {
	var frame bytes.Buffer
	if _, err := io.CopyN(&frame, r, sizeBytes); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(frame.Bytes())
	if size > maxFrame {
		return nil, errors.New("not an answer of a broker")
	}
	_, err := io.CopyN(&frame, r, int64(size))
	return frame.Bytes(), err
}

// frames follows a stream of frames without keeping any. The zero value stands before the first.
type frames struct {
	size  [sizeBytes]byte
	sized int   // bytes of size that were seen
	left  int64 // of the body
}

// between reports whether the next byte begins a frame.
func (f *frames) between() bool { return f.sized == 0 && f.left == 0 }

// step passes bytes up to the end of one frame, and returns how many.
func (f *frames) step(b []byte) (n int) {
	if f.left == 0 {
		n = copy(f.size[f.sized:], b)
		if f.sized += n; f.sized < sizeBytes {
			return n
		}
		f.sized, f.left = 0, int64(binary.BigEndian.Uint32(f.size[:]))
	}
	body := min(f.left, int64(len(b)-n))
	f.left -= body
	return n + int(body)
}

// skip passes all bytes.
func (f *frames) skip(b []byte) {
	for len(b) > 0 {
		b = b[f.step(b):]
	}
}
