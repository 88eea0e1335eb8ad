package tap

import "encoding/binary"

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
