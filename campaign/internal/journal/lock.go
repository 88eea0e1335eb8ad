package journal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"soak/chaos/scenario"
)

// lockedFile has an exclusive flock. The kernel releases it when the process ends in any way, so a
// killed campaign leaves nothing that blocks the next.
type lockedFile struct {
	*os.File
	lock *flock.Flock
	sync bool  // after each write
	torn error // why the rest of a failed write could not be removed; Open removes it
}

func openLocked(path string, sync bool) (*lockedFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("opening the campaign's journal: %w", err)
	}
	lock := flock.New(path, flock.SetFlag(os.O_RDWR))
	// Where a file system has no locks, the campaign goes on without.
	if locked, err := lock.TryLock(); err == nil && !locked {
		busy := &scenario.Error{Msg: "a campaign is under way in " + filepath.Dir(path), Hint: "wait for its end, or " + another}
		return nil, errors.Join(busy, f.Close())
	}
	return &lockedFile{File: f, lock: lock, sync: sync}, nil
}

// Write writes all or nothing. A later line behind half a line would damage the journal for good.
func (f *lockedFile) Write(b []byte) (int, error) {
	if f.torn != nil {
		return 0, f.torn
	}
	end, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return 0, err
	}
	n, err := f.File.Write(b)
	if err == nil && f.sync {
		err = f.Sync()
	}
	if err == nil {
		return n, nil
	}
	f.torn = f.Truncate(end)
	return 0, errors.Join(err, f.torn)
}

func (f *lockedFile) Close() error { return errors.Join(f.File.Close(), f.lock.Close()) }

// InUse reports whether a campaign or hunt has the journal in dir open. Such a writer holds an
// exclusive lock, so an attempt to take a shared one would block.
func InUse(dir string) bool {
	lock := flock.New(filepath.Join(dir, File), flock.SetFlag(os.O_RDONLY))
	defer lock.Close()
	free, err := lock.TryRLock()
	return err == nil && !free
}
