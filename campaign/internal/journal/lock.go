package journal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"soak/chaos/scenario"
)

// lockedFile has an exclusive flock. The kernel releases it when the process ends in any way, so a
// killed campaign leaves nothing that blocks the next.
type lockedFile struct {
	*os.File
	sync bool // after each write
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
	return &lockedFile{f, sync}, nil
}

func (f *lockedFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	if err == nil && f.sync {
		err = f.Sync()
	}
	return n, err
}

// Close unlocks first: a child process that is just starting shares the lock until its exec.
func (f *lockedFile) Close() error {
	_ = syscall.Flock(int(f.Fd()), syscall.LOCK_UN) // fails only where there was no lock
	return f.File.Close()
}
