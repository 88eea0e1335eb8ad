package journal

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
)

// addOnFullDisk lets the journal grow by two bytes only.
func addOnFullDisk(t *testing.T, j *Journal[int], dir string, entry int) error {
	t.Helper()
	var usual syscall.Rlimit
	info, err := os.Stat(filepath.Join(dir, File))
	if err := errors.Join(err, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual)); err != nil {
		t.Fatal(err)
	}
	tight := syscall.Rlimit{Cur: uint64(info.Size()) + 2, Max: usual.Max}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &tight); err != nil {
		t.Fatal(err)
	}
	failed := j.Add(&entry)
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	return failed
}

func TestAFailedWriteLeavesNoHalfLine(t *testing.T) {
	dir := t.TempDir()
	j, _, err := open(dir, onServer)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range []int{11111, 22222} { // the first brings the header
		if addOnFullDisk(t, j, dir, entry) == nil {
			t.Fatal("the write did not fail")
		}
		err = errors.Join(err, j.Add(&entry))
	}
	if err := errors.Join(err, j.Close()); err != nil {
		t.Fatal(err)
	}
	if stored := add(t, dir, onServer); !slices.Equal(stored, []int{11111, 22222}) {
		t.Errorf("the journal has %v", stored)
	}
}
