//go:build amd64 || arm64

package nodedisk

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"soak/internal/node/vfs"
)

// recorder writes to the journal what it takes to undo a call, before that call goes on.
type recorder struct {
	*watcher
	mu      sync.Mutex
	journal *journal
	mapped  map[fileID]bool // the files that the server writes through mmap
	// staged has the synced length of each file that is written elsewhere on the file system, by its
	// inode. The server may still move it in.
	staged map[uint64]int64
	// syncedOutside has the folders elsewhere on the file system that the server has ever synced.
	syncedOutside map[fileID]bool
}

// maxStaged bounds those maps, which learn of no removal.
const maxStaged = 4096

// boot reads the journal before a start of the server. A power loss may have cleared it.
func (r *recorder) boot() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	j, err := readJournal(r.undo)
	if err != nil {
		return err
	}
	if r.journal != nil {
		r.journal.close()
	}
	r.journal, r.mapped, r.staged = j, map[fileID]bool{}, map[uint64]int64{}
	return j.add(journalEntry{Booted: true})
}

// close ends the recording. A nil recorder does nothing.
func (r *recorder) close() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.journal.close()
}

// record returns an error if a later power loss might take what was synced.
func (r *recorder) record(n *notification) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.recordCall(n)
	missing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)
	if missing && n.number != unix.SYS_MSYNC { // the call fails too
		return nil
	}
	return err
}

func (r *recorder) recordCall(n *notification) error {
	switch n.number {
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		clear(r.staged)
		return r.syncAll()
	case unix.SYS_MSYNC:
		return eachMapped(n.thread, n.arguments[0], n.arguments[1], r.sync)
	case unix.SYS_MMAP:
		return r.recordMapping(n)
	}
	x, known := r.changeOf(n)
	switch {
	case !known:
		return nil
	case x.call == Sync:
		return r.sync(n.link(x.file))
	case x.call == Write:
		return r.recordWrite(n, x)
	case x.call == Truncate && x.file.path == none:
		return r.recordResize(n.link(x.file), int64(n.arguments[1]))
	case x.call == Truncate:
		return r.recordResize(n.path(x.file), int64(n.arguments[1]))
	}
	return r.recordName(n, x)
}

// openFile is a regular file that a call is about to change.
type openFile struct {
	path string
	id   fileID
	size int64
}

// find looks at the file that a path leads to. Its id is "" if nothing of it is to be recorded.
func (r *recorder) find(path string, durable func() bool) (f openFile, err error) {
	var stat unix.Stat_t
	err = unix.Stat(path, &stat)
	if errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	if stat.Mode&unix.S_IFMT != unix.S_IFREG { // after any other error, the call fails too
		return f, nil
	}
	f = openFile{path: path, size: stat.Size}
	f.id, _ = idOf(path, stat.Ino)     // identify reports the error, if it matters
	if f.id != "" && stat.Nlink == 0 { // its kept copy stays as it was
		return openFile{}, nil
	}
	if f.id != "" {
		return f, nil
	}
	if stat.Nlink > 0 && r.inside(resolved(path)) {
		f.id, err = identify(path, stat.Ino)
		return f, err
	}
	if stat.Dev != r.device {
		return f, nil
	}
	if len(r.staged) == maxStaged {
		clear(r.staged)
	}
	if synced, known := r.staged[stat.Ino]; !known || stat.Size < synced {
		r.staged[stat.Ino] = stat.Size
	}
	if durable() {
		delete(r.staged, stat.Ino)
	}
	return f, nil
}

func never() bool { return false }

func (r *recorder) recordWrite(n *notification, x change) error {
	f, err := r.find(n.link(x.file), func() bool { return n.written(x, 0).Durable })
	if f.id == "" || err != nil {
		return err
	}
	c := n.written(x, f.size)
	if n.number != unix.SYS_FALLOCATE {
		return r.addChange(f, c)
	}
	c.Durable = false
	switch mode := n.arguments[1] &^ unix.FALLOC_FL_KEEP_SIZE; mode {
	case 0: // only the length may change
		c.Off, c.End = 0, 0
	case unix.FALLOC_FL_PUNCH_HOLE, unix.FALLOC_FL_ZERO_RANGE:
	default: // it moves the file's bytes
		return r.giveUp(f.id, "a file that fallocate has shifted")
	}
	return r.addChange(f, c)
}

func (r *recorder) recordResize(path string, size int64) error {
	f, err := r.find(path, never)
	if f.id == "" || err != nil {
		return err
	}
	switch {
	case size < 0 || size == f.size:
		return nil
	case size > f.size:
		return r.addChange(f, vfs.FileChange{Size: f.size})
	}
	return r.addChange(f, vfs.FileChange{
		Off:  size,
		End:  f.size,
		Size: f.size,
		Cut:  true,
	})
}

// addChange adds a change, with the bytes that it replaces.
func (r *recorder) addChange(f openFile, c vfs.FileChange) error {
	if c.Durable && r.journal.Files[f.id] == nil {
		return nil
	}
	end := min(c.End, f.size)
	if c.Off < end && !c.Durable {
		old, err := os.Open(f.path)
		if err != nil {
			return err
		}
		defer old.Close()
		if end-c.Off > zerosScanned { // preallocated space need not be read
			end = max(c.Off, min(end, writtenLength(old, f.size)))
		}
		if end-c.Off > maxUndoBytes {
			return r.giveUp(f.id, pastBound)
		}
		c.Old = make([]byte, end-c.Off)
		if _, err := old.ReadAt(c.Old, c.Off); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		c.Old = bytes.Clone(bytes.TrimRight(c.Old, "\x00"))
	}
	return r.journal.add(journalEntry{File: f.id, Data: &dataChange{FileChange: c}})
}

// giveUp counts a file as synced, and says so.
func (r *recorder) giveUp(id fileID, untested string) error {
	r.journal.forget(id)
	r.journal.apply(journalEntry{Untested: untested})
	return r.journal.rewrite()
}

// sync notes the sync of a file or folder, from its beginning. That may spare a write which comes
// meanwhile, and never takes one that the sync covers.
func (r *recorder) sync(path string) error {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return err
	}
	delete(r.staged, stat.Ino)
	if err := r.syncOutside(path, &stat); err != nil {
		return err
	}
	id, err := idOf(path, stat.Ino)
	if err != nil && r.inside(resolved(path)) {
		return err
	}
	if id == "" {
		return nil
	}
	synced := journalEntry{Synced: id}
	if stat.Mode&unix.S_IFMT == unix.S_IFREG && len(r.journal.Names) > 0 {
		synced.Path = strings.TrimPrefix(resolved(path), r.dir+"/")
	}
	if err := r.journal.add(synced); err != nil {
		return err
	}
	if r.journal.Files[id] != nil { // a failed sync has left changes, but the length is durable now
		err = r.addChange(openFile{id: id}, vfs.FileChange{Size: stat.Size, Durable: true})
	}
	return errors.Join(err, r.expectMapped(openFile{path: path, id: id, size: stat.Size}))
}

func (r *recorder) syncAll() error {
	if err := r.journal.add(journalEntry{AllSync: true}); err != nil {
		return err
	}
	for id := range r.journal.Files { // their lengths are durable, but not known here
		if err := r.giveUp(id, "a failed fsync that sync or syncfs followed"); err != nil {
			return err
		}
	}
	return nil
}

// noteSync records that a sync waits, or has failed. Without the entry a power loss takes less.
func (r *recorder) noteSync(n *notification, entry func(fileID) journalEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	note := func(path string) error {
		var stat unix.Stat_t
		_ = unix.Stat(path, &stat) // idOf meets the same error
		id, err := idOf(path, stat.Ino)
		if id == "" {
			return err
		}
		return r.journal.add(entry(id))
	}
	if n.number == unix.SYS_MSYNC {
		_ = eachMapped(n.thread, n.arguments[0], n.arguments[1], note)
	} else {
		_ = note(n.link(name{descriptor: 1}))
	}
}

func (r *recorder) recordMapping(n *notification) error {
	if !n.mapsForWriting() {
		return nil
	}
	f, err := r.find(n.link(mappedFile), never)
	if f.id == "" || err != nil {
		return err
	}
	r.mapped[f.id] = true
	return r.expectMapped(f)
}

// expectMapped records a write to the zeros at the end of a mapped file. No call tells of such
// writes, but appends are found there. Other writes through mmap always survive.
func (r *recorder) expectMapped(f openFile) error {
	expected := slices.ContainsFunc(r.journal.changesOf(f.id), func(c dataChange) bool { return c.Mapped && !c.Durable })
	if !r.mapped[f.id] || expected {
		return nil
	}
	file, err := os.Open(f.path)
	if err != nil {
		return err
	}
	defer file.Close()
	c := vfs.FileChange{Off: dataEnd(file, f.size), End: f.size, Size: f.size}
	return r.journal.add(journalEntry{File: f.id, Data: &dataChange{FileChange: c, Mapped: true}})
}

// zerosScanned bounds the search for the end of a file's data, which each sync may need.
const zerosScanned = 1 << 20

// dataEnd is an offset behind which a file has only zeros.
func dataEnd(f *os.File, size int64) int64 {
	written := writtenLength(f, size)
	end, err := beforeZeros(f, max(0, written-zerosScanned), written)
	if err != nil {
		return written
	}
	return end
}
