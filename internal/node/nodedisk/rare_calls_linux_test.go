//go:build amd64 || arm64

package nodedisk

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// withSyncedFile has a file "old" that says "synced".
func withSyncedFile(t *testing.T) *server {
	s := newRecordedServer(t)
	s.do(t, func() error {
		return errors.Join(writeAt(s.path("old"), 0, "synced", 0), syncPath(s.path("old")), syncPath(s.dir))
	})
	return s
}

func TestAWriteToAStandardDescriptorCanBeLost(t *testing.T) {
	for _, script := range []string{"echo more >> old", "exec 2>> old; echo more >&2"} {
		s := withSyncedFile(t)
		shell := exec.Command("bash", "-c", script)
		shell.Dir = s.dir
		s.do(t, shell.Run)
		s.losePower(t, LoseAll)
		if got := files(t, s.dir)["old"]; got != "synced" {
			t.Errorf("%s: the file has %q", script, got)
		}
	}
}

func TestATruncationByCreatCanBeLost(t *testing.T) {
	const sysCreat = 85
	if runtime.GOARCH != "amd64" {
		t.Skip("only amd64 has the call")
	}
	s := withSyncedFile(t)
	s.do(t, func() error {
		path := append([]byte(s.path("old")), 0)
		fd, _, errno := unix.Syscall(sysCreat, uintptr(unsafe.Pointer(&path[0])), 0o644, 0)
		if errno != 0 {
			return errno
		}
		return os.NewFile(fd, "old").Close()
	})
	s.losePower(t, LoseAll)
	if got := files(t, s.dir)["old"]; got != "synced" {
		t.Errorf("the file has %q", got)
	}
}

func TestASyncOfAllFilesWaitsForAPowerLossLikeAnyOther(t *testing.T) {
	s := withSyncedFile(t)
	s.do(t, func() error { return writeAt(s.path("old"), 0, "latest", 0) })
	held := s.arm(t, Order{ID: 1, Effect: Delay, By: time.Hour, Calls: []Call{Sync}})
	returned := s.begin(func() error {
		unix.Sync()
		return nil
	})
	select {
	case <-held:
	case <-returned:
		t.Fatal("the sync has not waited")
	}
	s.losePower(t, LoseAll)
	if got := files(t, s.dir)["old"]; got != "synced" {
		t.Errorf("the file has %q", got)
	}
}
