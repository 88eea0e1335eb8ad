package partlog

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sync"

	"soak/broker/internal/stored"
	"soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
)

// recover opens all segments, checks them, cuts a torn tail and builds the indexes.
func (l *Log) recover() error {
	names, err := stored.List(l.fs, l.dir)
	if err != nil {
		return err
	}
	var bases []int64 // ascending, as the names are
	for _, name := range names {
		base, ours, err := stored.Number(l.dir, name, segmentNames)
		if err != nil {
			return err
		}
		if ours {
			bases = append(bases, int64(base))
		}
	}
	if slices.Contains(names, boundsName) {
		// A killed process may have left a rename to the kernel. What follows relies on it.
		if err := errors.Join(l.fs.SyncDir(l.dir), l.readBounds()); err != nil {
			return err
		}
	}
	if l.marks, err = openMarks(l.fs, l.dir); err != nil {
		return err
	}
	l.opened = producers.New(0)
	last := l.marks.last
	if n := len(bases); last != (mark{}) && (n == 0 || bases[n-1] < last.base) {
		return &stored.DamageError{File: segmentPath(l.dir, last.base), Reason: fmt.Sprintf("missing, though %d bytes of it were synced", last.size)}
	}
	if len(bases) == 0 { // new, or a crash came before its first segment
		s, err := createSegment(l.fs, l.dir, 0)
		if err != nil {
			return err
		}
		l.segs = []*segment{s}
		return l.reachFloor()
	}
	stale := l.unfinished(names)
	for i, base := range bases {
		path := segmentPath(l.dir, base)
		if i > 0 && i < len(bases)-1 && base < min(l.End(), l.bounds.compacted) {
			stale = append(stale, path) // merged into the segment before it
			continue
		}
		if i > 0 && base != l.End() {
			return &stored.DamageError{File: path, Reason: fmt.Sprintf("the segment before it ends at offset %d", l.End())}
		}
		f, err := l.fs.OpenAppend(path)
		if err != nil {
			return err
		}
		s := &segment{path: path, file: f, base: base, next: base}
		l.segs = append(l.segs, s)
		if err := l.load(s, i == len(bases)-1); err != nil {
			return err
		}
	}
	// A process that was killed may have left bytes and names that only the kernel holds. From here on they count as
	// durable, so they must be.
	if err := errors.Join(l.active().file.Sync(), l.fs.SyncDir(l.dir)); err != nil {
		return err
	}
	if err := errors.Join(l.removeFiles(stale), l.setMark()); err != nil {
		return err
	}
	if err := l.reachFloor(); err != nil || l.bounds.floor <= l.base() {
		return err
	}
	_, err = l.Retain(Retention{Below: l.bounds.floor, Until: l.bounds.floor, Bytes: -1}) // a Trim was cut short
	return err
}

// load reads a segment from its beginning to the first byte that is not a good batch, and decides what that byte means.
func (l *Log) load(s *segment, last bool) error {
	size, err := s.file.Size()
	if err != nil {
		return err
	}
	bad, err := l.scan(s, size)
	if err != nil {
		return err
	}
	synced := size // of an earlier segment; it is as long as the next one's name says
	if last {
		if synced = 0; l.marks.last.base == s.base {
			synced = l.marks.last.size
		}
	}
	if s.size < synced {
		if bad == nil {
			bad = errors.New("the file ends")
		}
		reason := bad.Error()
		if last {
			reason += fmt.Sprintf("; yet %d bytes were synced", synced)
		}
		return &stored.DamageError{File: s.path, Pos: s.size, Reason: reason}
	}
	if bad == nil {
		return nil
	}
	if l.opts.RefuseTorn {
		return &stored.DamageError{File: s.path, Pos: s.size, Reason: bad.Error(), Torn: true}
	}
	l.cut = size - s.size
	if err := s.file.Truncate(s.size); err != nil {
		return fmt.Errorf("cut the torn tail: %w", err)
	}
	return nil
}

// scan adds the good batches of a segment's size bytes, one by one. What is wrong with the first bad one is bad; err is a failed read.
// Memory is bounded by the read buffer, whatever the lengths in the file say.
func (l *Log) scan(s *segment, size int64) (bad, err error) {
	r := scanners.Get().(*bufio.Reader)
	r.Reset(io.NewSectionReader(s.file, 0, size))
	defer func() {
		r.Reset(nil)
		scanners.Put(r)
	}()
	for s.size < size {
		head, err := r.Peek(batch.MarkerSize)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		h, bad := batch.ParseHeader(head)
		switch {
		case bad != nil:
			return bad, nil
		case h.Size > size-s.size:
			return fmt.Errorf("%w: %d bytes of %d", batch.ErrShort, size-s.size, h.Size), nil
		case h.BaseOffset != s.next:
			return fmt.Errorf("base offset %d, want %d", h.BaseOffset, s.next), nil
		case h.LeaderEpoch < l.lastEpoch():
			return fmt.Errorf("leader epoch %d after %d", h.LeaderEpoch, l.lastEpoch()), nil
		}
		want := h.CRC ^ headSum(head) // before checksum reads on, and over it
		crc, err := checksum(r, h.Size)
		if err != nil {
			return nil, err
		}
		if crc != want {
			return fmt.Errorf("%w: computed %08x, stored %08x", batch.ErrCRC, crc, want), nil
		}
		l.add(s, h)
		l.opened.Add(h)
	}
	return nil, nil
}

// scanBuffer is how much of a segment is read at a time.
const scanBuffer = 64 << 10

// scanners spare a start a buffer for each segment.
var scanners = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, scanBuffer) }}

// checksum reads one batch of the given size and computes its CRC a buffer at a time.
func checksum(r *bufio.Reader, size int64) (uint32, error) {
	if _, err := r.Discard(crcStart); err != nil {
		return 0, err
	}
	crc := uint32(0)
	for left := size - crcStart; left > 0; {
		piece, err := r.Peek(int(min(left, int64(r.Size()))))
		if err != nil {
			return 0, err
		}
		crc = crc32.Update(crc, castagnoli, piece)
		left -= int64(len(piece))
		if _, err := r.Discard(len(piece)); err != nil {
			return 0, err
		}
	}
	return crc, nil
}
