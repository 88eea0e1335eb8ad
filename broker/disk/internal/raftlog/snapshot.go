package raftlog

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"soak/broker/internal/stored"
)

// maxSnapshotFile bounds what is read of a snapshot that may be anything.
const maxSnapshotFile = 64 << 20

// Compact puts a snapshot of an index that the log holds, and that is committed, in the place of the entries up to base, which is not behind
// that index. All that was saved is durable on return, as after Sync. A snapshot not newer than the one in force does nothing.
// durable is true: only a planted bug leaves the snapshot itself to the kernel.
func (l *Log) Compact(snap *pb.Snapshot, base uint64, durable bool) error {
	s, next := idOf(snap), l.st
	switch {
	case l.failed != nil:
		return l.failed
	case s.Index <= idOf(l.st.Snapshot).Index:
		return nil
	case s.Index > next.last() || base > s.Index || base < next.BaseIndex:
		return fmt.Errorf("%w: snapshot of index %d and entries behind %d of a log that holds %d to %d", ErrOrder, s.Index, base, next.BaseIndex+1, next.last())
	}
	if gone := base - next.BaseIndex; gone > 0 {
		next.BaseIndex, next.BaseTerm = base, next.Entries[gone-1].GetTerm()
		next.Entries = slices.Clone(next.Entries[gone:]) // an array of their own: the old one holds what is gone
	}
	return l.begin(snap, next, durable)
}

// Install puts a snapshot that another node made in the place of everything that is stored, and entries behind it. The
// hard state (nil: unchanged) is saved with it: all of it is in force on return, and durable, or nothing is.
func (l *Log) Install(snap *pb.Snapshot, hs *pb.HardState, entries []*pb.Entry) error {
	s := idOf(snap)
	switch {
	case l.failed != nil:
		return l.failed
	case s.Index <= idOf(l.st.Snapshot).Index:
		return fmt.Errorf("%w: snapshot of index %d after one of index %d", ErrOrder, s.Index, idOf(l.st.Snapshot).Index)
	}
	next := State{HardState: l.st.HardState, BaseIndex: s.Index, BaseTerm: s.Term}
	err := next.add(hs, entries)
	if err == nil {
		err = next.committed()
	}
	if err != nil {
		return fmt.Errorf("behind a snapshot: %w", err)
	}
	return l.begin(snap, next, true)
}

// begin makes a snapshot and a segment that begins with it durable, puts both in force, and removes what they replace.
func (l *Log) begin(snap *pb.Snapshot, next State, durable bool) error {
	s := idOf(snap)
	next.Snapshot, next.HardState = snap, proto.CloneOf(next.HardState)
	next.HardState.Commit = proto.Uint64(max(next.HardState.GetCommit(), s.Index)) // raft refuses to start with less
	if err := l.writeSnapshot(snap, durable); err != nil {
		return l.fail(fmt.Errorf("store the raft snapshot of index %d: %w", s.Index, err))
	}
	if err := l.beginSegment(header{Seq: l.seq + 1, Base: entryID{next.BaseIndex, next.BaseTerm}, Snapshot: s}, next); err != nil {
		return l.fail(fmt.Errorf("begin a raft log segment behind the snapshot of index %d: %w", s.Index, err))
	}
	l.st = next
	if err := l.Synced(); err != nil {
		return err
	}
	names, err := l.fs.List(l.dir)
	if err == nil {
		err = l.clear(names)
	}
	if err != nil {
		return l.fail(fmt.Errorf("compact the raft log: %w", err))
	}
	return nil
}

func (l *Log) writeSnapshot(snap *pb.Snapshot, durable bool) error {
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, 8), snap)
	if err != nil {
		return err
	}
	le.PutUint64(b, uint64(len(b)-8))
	if b = l.wrap(snapshotMagic, b); len(b) > maxSnapshotFile {
		return fmt.Errorf("%d bytes, at most %d", len(b), maxSnapshotFile)
	}
	return stored.Replace(l.fs, l.snapshot(snap.GetMetadata().GetIndex()), b, durable)
}

// beginSegment makes the segment that the log goes on with.
func (l *Log) beginSegment(h header, st State) error {
	b, err := frame(l.appendHeader(h), h.Seq, headerSize, st.HardState, st.Entries)
	if err != nil {
		return err
	}
	path := l.segment(h.Seq)
	if err := stored.Replace(l.fs, path, b, true); err != nil {
		return err
	}
	f, err := l.fs.OpenAppend(path)
	if err != nil {
		return err
	}
	if err := l.file.Close(); err != nil {
		return errors.Join(err, f.Close())
	}
	l.file, l.path, l.seq, l.first, l.size, l.mark = f, path, h.Seq, h.Seq, int64(len(b)), headerSize
	return nil
}

// clear removes, of the log's files, what nobody needs: the segments before the one that the log
// begins with, every snapshot but the one in force, and what was not finished. So nobody waits
// until it is durably gone.
func (l *Log) clear(names []string) error {
	for _, name := range names {
		seq, segment, _ := stored.Number(l.dir, name, segmentNames) // Open has refused bad names
		index, snapshot, _ := stored.Number(l.dir, name, snapshotNames)
		if segment && seq < l.first || snapshot && index != idOf(l.st.Snapshot).Index ||
			stored.Unfinished(l.dir, name, segmentNames) || stored.Unfinished(l.dir, name, snapshotNames) {
			if err := l.fs.Remove(filepath.Join(l.dir, name)); err != nil {
				return err
			}
		}
	}
	return nil
}
