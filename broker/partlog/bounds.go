package partlog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path/filepath"

	"soak/broker/internal/stored"
	"soak/broker/partlog/batch"
)

// boundsName is a file that only logs have which were trimmed or compacted. It holds bounds and
// their CRC32C, little-endian, and is replaced whole.
const (
	boundsName = "bounds"
	boundsSize = 8 + 8 + 4
)

type bounds struct {
	floor     int64 // the log starts here at the earliest, whatever its first segment holds
	compacted int64 // records below it may have replaced earlier ones
}

// Floor is the offset up to which Trim has deleted records.
func (l *Log) Floor() int64 { return l.bounds.floor }

// Compacted is the offset below which records may have replaced earlier ones. A log that is cut
// below it lacks both.
func (l *Log) Compacted() int64 { return l.bounds.compacted }

func (l *Log) readBounds() error {
	path := filepath.Join(l.dir, boundsName)
	b, err := stored.Read(l.fs, path, boundsSize)
	if err != nil {
		return err
	}
	le := binary.LittleEndian
	if len(b) != boundsSize || le.Uint32(b[16:]) != crc32.Checksum(b[:16], castagnoli) {
		return &stored.DamageError{File: path, Pos: -1, Reason: "wrong length or CRC32C"}
	}
	l.bounds = bounds{floor: int64(le.Uint64(b)), compacted: int64(le.Uint64(b[8:]))}
	return nil
}

// setBounds is durable on return. Readers do not look at the bounds, so it needs no lock.
func (l *Log) setBounds(to bounds) error {
	if to == l.bounds {
		return nil
	}
	if err := l.extend(); err != nil {
		return err
	}
	le := binary.LittleEndian
	b := le.AppendUint64(le.AppendUint64(nil, uint64(to.floor)), uint64(to.compacted))
	b = le.AppendUint32(b, crc32.Checksum(b, castagnoli))
	if err := stored.Replace(l.fs, filepath.Join(l.dir, boundsName), b, true); err != nil {
		return err
	}
	l.bounds = to
	return nil
}

func (l *Log) extend() error {
	if l.opts.Format == nil {
		return nil
	}
	return l.opts.Format.Extend()
}

// Trim has the log start at an offset, which may lie inside a batch, unless it starts later. It
// returns the log start, durable. An offset beyond the log end is ErrOutOfRange.
func (l *Log) Trim(offset int64) (start int64, err error) {
	switch {
	case l.failed != nil:
		return 0, l.failed
	case offset > l.End():
		return 0, fmt.Errorf("trim %s to %d: %w: it ends at %d", l.dir, offset, ErrOutOfRange, l.End())
	case offset <= l.bounds.floor:
		return l.Start(), nil
	}
	// Synced first: after a crash the log should not end below its floor.
	if err = l.active().file.Sync(); err == nil {
		err = l.setBounds(bounds{floor: offset, compacted: l.bounds.compacted})
	}
	if err != nil {
		err = fmt.Errorf("trim %s to %d: %w", l.dir, offset, err)
		l.Fail(err)
		return 0, err
	}
	return l.Retain(Retention{Below: offset, Until: offset, Bytes: -1})
}

// reachFloor empties a log that ends below its floor, and has it begin there.
func (l *Log) reachFloor() error {
	if l.End() >= l.bounds.floor {
		return nil
	}
	return l.restart(l.bounds.floor)
}

// rebase lets a log without records take a first batch that does not follow on its files: one that
// holds the log start, or whose epoch is below that of deleted records. The log start stays.
func (l *Log) rebase(offset int64, data []byte) (base int64, err error) {
	if offset != l.Start() || offset != l.End() {
		return offset, nil
	}
	h, err := batch.ParseHeader(data)
	if err != nil || h.BaseOffset < 0 || h.BaseOffset > offset || h.NextOffset() <= offset || h.LeaderEpoch < 0 ||
		h.BaseOffset == offset && h.LeaderEpoch >= l.lastEpoch() {
		return offset, nil // Append says what is wrong with it
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err = l.setBounds(bounds{floor: offset, compacted: l.bounds.compacted}); err == nil {
		err = l.restart(h.BaseOffset)
	}
	if err != nil {
		return 0, l.fail(fmt.Errorf("begin %s anew at %d: %w", l.dir, h.BaseOffset, err))
	}
	return h.BaseOffset, nil
}
