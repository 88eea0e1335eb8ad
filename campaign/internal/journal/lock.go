package journal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"soak/chaos/scenario"
)

// lockedFile has an exclusive flock. The kernel releases it when the process ends in any way, so a
// killed campaign leaves nothing that blocks the next.
type lockedFile struct {
	*os.File
	sync bool  // after each write
	torn error // why the rest of a failed write could not be removed; Open removes it
}

func openLocked(path string, sync bool) (*lockedFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("opening the campaign's journal: %w", err)
	}
	// Where a file system has no locks, the campaign goes on without.
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		busy := &scenario.Error{Msg: "a campaign is under way in " + filepath.Dir(path), Hint: "wait for its end, or " + another}
		return nil, errors.Join(busy, f.Close())
	}
	return &lockedFile{File: f, sync: sync}, nil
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

// Close unlocks first: a child process that is just starting shares the lock until its exec.
func (f *lockedFile) Close() error {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // fails only where there was no lock
	return f.File.Close()
}

// InUse reports whether a campaign or hunt has the journal in dir open. Such a writer holds an
// exclusive lock, so an attempt to take a shared one would block.
func InUse(dir string) bool {
	f, err := os.Open(filepath.Join(dir, File))
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}
