package servers

import (
	"bytes"
	"fmt"
	"io"
)

// How much a run folder keeps of what one node logs beside its events: the beginning and the end.
const (
	restHead = 64 << 20
	restTail = 1 << 20
)

// rest writes a log that may go on without end: its beginning at once, and its newest lines when the log has ended. The zero value
// writes nowhere.
type rest struct {
	w       io.Writer
	written int64
	tail    []byte // newest lines, not written yet
	lines   int64  // that went between the two
	bytes   int64
}

// to sets the writer of what comes, after writing to the old one what is left.
func (r *rest) to(w io.Writer) {
	if r.w != nil && len(r.tail) > 0 {
		if r.lines > 0 {
			fmt.Fprintf(r.w, "[%d lines with %d bytes left out]\n", r.lines, r.bytes)
		}
		r.w.Write(r.tail)
		r.tail, r.lines, r.bytes = nil, 0, 0
	}
	r.w = w
}

// add takes a line, and reports whether it is the first that is not written at once.
func (r *rest) add(line []byte) (cut bool) {
	if r.w == nil {
		return false
	}
	before := r.written
	r.written += int64(len(line)) + 1
	if r.written <= restHead {
		r.w.Write(append(bytes.Clone(line), '\n'))
		return false
	}
	r.tail = append(append(r.tail, line...), '\n')
	if len(r.tail) > 2*restTail {
		r.drop(len(r.tail) - restTail)
	}
	return before <= restHead
}

// drop gives up the oldest lines of the tail, at least so many bytes.
func (r *rest) drop(size int) {
	if end := bytes.IndexByte(r.tail[size:], '\n'); end >= 0 {
		size += end + 1
	}
	r.lines += int64(bytes.Count(r.tail[:size], []byte{'\n'}))
	r.bytes += int64(size)
	r.tail = append(r.tail[:0], r.tail[size:]...)
}
