package index

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"os"
	"sync"
)

// spillAt is how many bytes stay in memory before a file is created, and spillWrite how many are
// then written at a time.
const (
	spillAt    = 8 << 20
	spillWrite = 256 << 10
)

// spill holds the encoded records of a run until they are judged: in memory while they are few,
// then in a file without a name, which disappears with the process. If the disk is full, the rest
// stays in memory. One goroutine writes, then many may read.
type spill struct {
	dirs    []string // folders for the file; the first writable one is used
	limit   int      // spillAt
	block   int      // tapeBlock
	file    File
	pending []byte // not written to the file yet
	written int64  // number of bytes in the file

	names  interner
	writer coder // of all tapes, which write one record at a time

	mu  sync.Mutex
	err error // the first error of a read
}

// File is an *os.File, or a fake in tests.
type File interface {
	io.Writer
	io.ReaderAt
	io.Closer
}

// Storage says where encoded records wait. Only tests set more than Dirs.
type Storage struct {
	Dirs  []string // folders for the temporary file; the first writable one is used
	Limit int      // bytes that stay in memory before the file is created
	Block int      // bytes in a block of a tape
	File  File     // is used instead of a temporary file
}

func newSpill(s *Storage) *spill {
	if s == nil {
		return nil
	}
	return &spill{dirs: s.Dirs, limit: cmp.Or(s.Limit, spillAt), block: cmp.Or(s.Block, tapeBlock), file: s.File}
}

// write adds data and returns the position for read.
func (s *spill) write(data []byte) (at int64) {
	at = s.written + int64(len(s.pending))
	s.pending = append(s.pending, data...)
	if len(s.pending) < s.limit {
		return at
	}
	first := s.file == nil
	if first && !s.create() {
		return at
	}
	n, err := s.file.Write(s.pending)
	s.written += int64(n)
	s.pending = append(s.pending[:0], s.pending[n:]...)
	if first { // later writes are much smaller
		s.pending = bytes.Clone(s.pending)
	}
	if err != nil { // for example a full disk: a verdict that needs more memory is better than none
		s.limit = math.MaxInt
	}
	return at
}

// create creates the file and removes its name. If that fails in every folder, all data stays in
// memory.
func (s *spill) create() bool {
	for _, dir := range s.dirs {
		file, err := os.CreateTemp(dir, ".judging-*")
		if err == nil {
			s.file, s.limit = file, min(s.limit, spillWrite)
			if err := os.Remove(file.Name()); err != nil {
				s.fail(fmt.Errorf("taking the name from the temporary file of the records that wait to be judged: %w", err))
			}
			return true
		}
	}
	s.limit = math.MaxInt
	return false
}

// read returns what was written at a position; the caller may keep it. It panics if the file cannot
// be read. That ends the checker, and Judge returns the error.
func (s *spill) read(at int64, size int, buf []byte) []byte {
	if at >= s.written {
		from := int(at - s.written)
		return append(buf[:0], s.pending[from:from+size]...)
	}
	if cap(buf) < size {
		buf = make([]byte, size)
	}
	buf = buf[:size]
	there := min(size, int(s.written-at)) // the rest is still in pending
	copy(buf[there:], s.pending)
	if n, err := s.file.ReadAt(buf[:there], at); n < there {
		if err == nil {
			err = io.ErrUnexpectedEOF
		}
		err = fmt.Errorf("reading the records that wait to be judged from their temporary file: %w", err)
		s.fail(err)
		panic(err)
	}
	return buf
}

func (s *spill) fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err == nil {
		s.err = err
	}
}

func (s *spill) failed() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// close closes the file, which frees its space.
func (s *spill) close() {
	if s.file != nil {
		s.file.Close()
	}
}

// interner gives strings numbers. A history has few different strings, and each stands in many
// records.
type interner struct {
	number map[string]int64
	list   []string
	recent [256]int64 // by a cheap hash; few names make up nearly all look-ups
}

func (x *interner) of(s string) int64 {
	if x.list == nil {
		x.number, x.list = map[string]int64{}, []string{""}
	}
	if s == "" { // the most frequent one
		return 0
	}
	recent := &x.recent[byte(len(s))*37+s[0]*11+s[len(s)/2]*5+s[max(0, len(s)-2)]*16+s[len(s)-1]]
	if x.list[*recent] == s {
		return *recent
	}
	n, known := x.number[s]
	if !known {
		n = int64(len(x.list))
		x.number[s] = n
		x.list = append(x.list, s)
	}
	*recent = n
	return n
}
