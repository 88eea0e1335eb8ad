package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"soak/broker/internal/stored"
	"soak/internal/node/vfs"
)

// recover reads the segments from the last compaction on, and its snapshot; the last segment is left open for appending.
func (l *Log) recover() error {
	names, err := stored.List(l.fs, l.dir)
	if err != nil {
		return err
	}
	var seqs []uint64 // ascending, as the names are
	for _, name := range names {
		seq, ours, err := stored.Number(l.dir, name, segmentNames)
		if err == nil {
			_, _, err = stored.Number(l.dir, name, snapshotNames)
		}
		if err != nil {
			return err
		}
		if ours {
			seqs = append(seqs, seq)
		}
	}
	torn, err := l.dropTornHeader(seqs)
	if err != nil {
		return err
	}
	if torn {
		seqs = seqs[:len(seqs)-1]
	}
	if seqs, err = l.beginning(seqs); err != nil {
		return err
	}
	for i, seq := range seqs {
		// The roll that a torn header belongs to synced the segment before it, which so must be
		// whole.
		if err := l.load(seq, i == len(seqs)-1, torn); err != nil {
			return err
		}
	}
	if len(seqs) == 0 {
		if err := l.create(1); err != nil {
			return err
		}
	}
	if err := l.consistent(); err != nil {
		return &stored.DamageError{File: l.path, Pos: l.size, Reason: err.Error()}
	}
	return l.clear(names)
}

// dropTornHeader removes a last segment whose making was cut short: it holds no more than a header,
// and that a bad one.
func (l *Log) dropTornHeader(seqs []uint64) (torn bool, err error) {
	if len(seqs) == 0 {
		return false, nil
	}
	path, damage := l.segment(seqs[len(seqs)-1]), (*stored.DamageError)(nil)
	head, err := stored.Read(l.fs, path, headerSize)
	if errors.As(err, &damage) {
		return false, nil // it is longer
	}
	if err != nil {
		return false, err
	}
	if _, bad := l.unwrap(path, segmentMagic, head); !errors.As(bad, &damage) {
		return false, nil
	}
	if len(seqs) == 1 && seqs[0] != 1 {
		return false, damage // The log began here, and such a segment is never torn. Without it nothing would be left, not even the vote.
	}
	l.st.Cut = int64(len(head))
	if err := errors.Join(l.fs.Remove(path), l.fs.SyncDir(l.dir)); err != nil {
		return false, fmt.Errorf("remove the torn segment: %w", err)
	}
	return true, nil
}

// beginning gives the segments from the one on with which the log begins, and reads its snapshot.
// That is the last segment that a compaction made, or else number 1. From there on the numbers
// follow one another; what stands before it is what a compaction left behind.
func (l *Log) beginning(seqs []uint64) ([]uint64, error) {
	for i, seq := range slices.Backward(seqs) {
		path := l.segment(seq)
		if i < len(seqs)-1 && seq+1 != seqs[i+1] {
			return nil, &stored.DamageError{File: l.segment(seqs[i+1]), Reason: "the segment before it is missing"}
		}
		f, err := l.fs.Open(path)
		if err != nil {
			return nil, err
		}
		h, _, err := l.readHeader(f, seq)
		if err = errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		if h.begins() {
			l.first, l.st.BaseIndex, l.st.BaseTerm = seq, h.Base.Index, h.Base.Term
			l.st.Snapshot, err = l.loadSnapshot(h)
			return seqs[i:], err
		}
	}
	if len(seqs) > 0 && seqs[0] != 1 {
		return nil, &stored.DamageError{File: l.segment(seqs[0]), Reason: "segment 1 is missing, and no compaction began with this one"}
	}
	return seqs, nil
}

func (l *Log) readHeader(f vfs.File, seq uint64) (h header, size int64, err error) {
	if size, err = f.Size(); err != nil {
		return h, 0, err
	}
	b := make([]byte, min(size, headerSize))
	if err := stored.ReadAt(f, b, 0); err != nil {
		return h, 0, err
	}
	if b, err = l.unwrap(f.Name(), segmentMagic, b); err != nil {
		return h, 0, err
	}
	if _, err := binary.Decode(b, le, &h); err != nil || h.Seq != seq || h.Base.Index > h.Snapshot.Index {
		return h, 0, &stored.DamageError{File: f.Name(), Reason: fmt.Sprintf("the header says %+v", h)}
	}
	return h, size, nil
}

// load takes in one segment, and leaves it open if it is the last. whole says that nothing in it
// can be torn.
func (l *Log) load(seq uint64, last, whole bool) (err error) {
	l.path, l.seq, l.size, l.mark = l.segment(seq), seq, headerSize, headerSize
	if l.file, err = l.fs.OpenAppend(l.path); err != nil {
		return err
	}
	h, size, err := l.readHeader(l.file, seq)
	if err != nil {
		return err
	}
	bad, err := l.scan(size)
	if err != nil {
		return err
	}
	first := h.begins() && l.size == headerSize
	if first && bad == nil {
		bad = errors.New("the frame is missing that a compaction begins with")
	}
	if bad != nil {
		damage := &stored.DamageError{File: l.path, Pos: l.size, Reason: bad.Error()}
		if !last || whole || first {
			return damage
		}
		at, err := findMark(l.file, seq, l.size+1, size)
		if err != nil {
			return err
		}
		if at >= 0 {
			damage.Reason += fmt.Sprintf("; yet it was synced, says the mark at byte %d", at)
			return damage
		}
		if damage.Torn = l.opts.RefuseTorn; damage.Torn {
			return damage
		}
		l.st.Cut += size - l.size
		if err := l.file.Truncate(l.size); err != nil {
			return fmt.Errorf("cut the torn tail: %w", err)
		}
	}
	if last {
		// A process that was killed may have left bytes and names that only the kernel holds. From here on they count
		// as durable (a vote, above all), so they must be.
		if err := errors.Join(l.file.Sync(), l.fs.SyncDir(l.dir)); err != nil {
			return err
		}
		return l.Synced()
	}
	f := l.file
	l.file = nil
	return f.Close()
}

// scan takes in the good frames of the current segment. What is wrong with the first bad one is bad; err is a failed read, or
// damage in a frame that was written as it stands.
func (l *Log) scan(size int64) (bad, err error) {
	head := make([]byte, frameHead)
	for l.size < size {
		left := size - l.size
		if left < frameHead {
			return fmt.Errorf("frame head cut short: %d bytes", left), nil
		}
		if err := stored.ReadAt(l.file, head, l.size); err != nil {
			return nil, err
		}
		length, bad := frameLength(head, left)
		if bad != nil {
			return bad, nil
		}
		body := make([]byte, length) // no longer than the file
		if err := stored.ReadAt(l.file, body, l.size+frameHead); err != nil {
			return nil, err
		}
		if bad := checkFrame(head, l.seq, l.size, body); bad != nil {
			return bad, nil
		}
		isMark := len(body) == 1 && body[0] == kindMark
		if !isMark {
			hs, entries, err := parseSave(body)
			if err == nil {
				err = l.st.add(hs, entries)
			}
			if err != nil {
				return nil, &stored.DamageError{File: l.path, Pos: l.size, Reason: err.Error()}
			}
		}
		if l.size += frameHead + length; isMark {
			l.mark = l.size
		}
	}
	return nil, nil
}

// findMark looks in [from, size) for a mark, and answers its position or -1. One that stands there
// by chance, or was written for another place, does not have the checksum.
func findMark(f vfs.File, seq uint64, from, size int64) (int64, error) {
	if size-from < markSize {
		return -1, nil
	}
	tail := make([]byte, size-from)
	if err := stored.ReadAt(f, tail, from); err != nil {
		return -1, err
	}
	magic := le.AppendUint32(nil, frameMagic)
	for i := 0; ; i++ {
		next := bytes.Index(tail[i:], magic)
		if next < 0 {
			return -1, nil
		}
		i += next
		if bytes.HasPrefix(tail[i:], mark(seq, from+int64(i))) {
			return from + int64(i), nil
		}
	}
}

// consistent checks what no single frame shows. The snapshot may be ahead of the hard state's
// commit index, which not every change of is synced: it is committed all the same.
func (l *Log) consistent() error {
	st, snap := &l.st, idOf(l.st.Snapshot)
	if err := st.committed(); err != nil {
		return err
	}
	if snap.Index > st.last() {
		return fmt.Errorf("the last entry is %d, before the snapshot's index %d", st.last(), snap.Index)
	}
	if snap.Index > st.BaseIndex {
		if term := st.Entries[snap.Index-st.BaseIndex-1].GetTerm(); term != snap.Term {
			return fmt.Errorf("entry %d has term %d, the snapshot of that index has term %d", snap.Index, term, snap.Term)
		}
	}
	if snap.Index > st.HardState.GetCommit() {
		st.HardState.Commit = proto.Uint64(snap.Index)
	}
	return nil
}

// loadSnapshot reads the snapshot that the log begins with.
func (l *Log) loadSnapshot(begin header) (*pb.Snapshot, error) {
	path := l.snapshot(begin.Snapshot.Index)
	b, err := stored.Read(l.fs, path, maxSnapshotFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &stored.DamageError{File: path, Reason: fmt.Sprintf("missing, though segment %d begins with it", begin.Seq)}
	}
	if err == nil {
		b, err = l.unwrap(path, snapshotMagic, b)
	}
	if err != nil {
		return nil, err
	}
	snap := &pb.Snapshot{}
	if err := proto.Unmarshal(b[min(len(b), 8):], snap); err != nil || idOf(snap) != begin.Snapshot {
		return nil, &stored.DamageError{File: path, Reason: fmt.Sprintf("it is of %+v, segment %d begins with %+v", idOf(snap), begin.Seq, begin.Snapshot)}
	}
	return snap, nil
}

func (l *Log) snapshot(index uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf(snapshotNames, index))
}
