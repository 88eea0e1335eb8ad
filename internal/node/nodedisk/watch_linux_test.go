//go:build amd64 || arm64

package nodedisk

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// asServer does something on a thread whose syncs in a folder are watched.
func asServer(t *testing.T, dir string, do func() error) {
	t.Helper()
	if err := Watchable(); err != nil {
		t.Skip(err)
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		err := Watch(dir)
		if err == nil {
			err = do()
		}
		done <- err
	}()
	must(t, <-done)
}

// appendAround writes 1,000 bytes, does something, and writes 600 more.
func appendAround(path string, between func(*os.File) error) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, before := f.Write(make([]byte, 1000))
	err = between(f)
	_, after := f.Write(make([]byte, 600))
	return errors.Join(before, err, after)
}

func neverSync(*os.File) error { return nil }

func syncMapped(f *os.File) error {
	mapped, err := unix.Mmap(int(f.Fd()), 0, 1000, unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	return errors.Join(unix.Msync(mapped, unix.MS_SYNC), unix.Munmap(mapped))
}

func TestOnlyBytesThatNoSyncCoveredAreTaken(t *testing.T) {
	logs := map[string]struct {
		between func(*os.File) error
		synced  int64
	}{
		"never":     {neverSync, 0},
		"fsync":     {(*os.File).Sync, 1000},
		"fdatasync": {func(f *os.File) error { return unix.Fdatasync(int(f.Fd())) }, 1000},
		"sync_file_range": {func(f *os.File) error {
			return unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		}, 0},
		"msync": {syncMapped, 1000},
		"child": {func(f *os.File) error { return exec.Command("sync", f.Name()).Run() }, 1000},
		"renamed": {func(f *os.File) error {
			away := f.Name() + ".away"
			return errors.Join(os.Rename(f.Name(), away), f.Sync(), os.Rename(away, f.Name()))
		}, 1000},
	}
	dir := t.TempDir()
	write(t, dir, "older/1.log", 1600)
	asServer(t, dir, func() (err error) {
		for name, l := range logs {
			err = errors.Join(err, appendAround(filepath.Join(dir, name, "1.log"), l.between))
		}
		return errors.Join(err, appendAround(filepath.Join(dir, "never/0.log"), neverSync), appendAround(filepath.Join(dir, "votes/1.log"), neverSync))
	})
	size := func(name string) int64 {
		info, err := os.Stat(filepath.Join(dir, name))
		must(t, err)
		return info.Size()
	}

	tails, err := CutTails(dir, []string{"*/*.log"}, []string{"votes"}, 7)
	if err != nil || len(tails) != len(logs) {
		t.Fatalf("%+v, %v", tails, err)
	}
	for _, tail := range tails {
		left, synced := size(tail.Log+"/1.log"), logs[tail.Log].synced
		if tail.Unsynced != 1600-synced || left != 1600-tail.Taken || left < synced || 2*tail.Taken < tail.Unsynced {
			t.Errorf("%+v: %d bytes are left, and %d were synced", tail, left, synced)
		}
	}
	for _, name := range []string{"older/1.log", "never/0.log", "votes/1.log"} {
		if left := size(name); left != 1600 {
			t.Errorf("%s has %d bytes left, want all", name, left)
		}
	}
	if again, err := CutTails(dir, []string{"*/*.log"}, []string{"votes"}, 8); err != nil || len(again) > 0 {
		t.Errorf("a second power loss took %+v (%v) of what outlived the first", again, err)
	}
}

// Kafka with log.preallocate gives a segment its full size before the first record.
func TestAPreallocatedLogLosesRecordsAndNotItsZeros(t *testing.T) {
	const size, synced, unsynced = 8 << 20, 256 << 10, 100_001
	for seed := range uint64(4) {
		dir := t.TempDir()
		path, holes := filepath.Join(dir, "orders-0/0.log"), false
		must(t, os.Mkdir(filepath.Dir(path), 0o755))
		asServer(t, dir, func() error {
			f, err := os.Create(path)
			if err != nil {
				return err
			}
			defer f.Close()
			err = f.Truncate(size)
			_, before := f.Write(bytes.Repeat([]byte{1}, synced))
			err = errors.Join(err, before, f.Sync())
			_, after := f.Write(bytes.Repeat([]byte{2}, unsynced))
			hole, unknown := f.Seek(0, unix.SEEK_HOLE)
			holes = unknown == nil && hole < size
			return errors.Join(err, after)
		})
		if !holes {
			t.Skip("the file system does not tell holes")
		}
		tails, err := CutTails(dir, []string{"*/*.log"}, nil, seed)
		if err != nil || len(tails) != 1 || tails[0].Unsynced != unsynced || 2*tails[0].Taken < unsynced {
			t.Fatalf("%+v, %v", tails, err)
		}
		left, err := os.ReadFile(path)
		must(t, err)
		if kept, rest := bytes.Count(left, []byte{1}), bytes.Count(left, []byte{2}); len(left) != size || kept != synced || int64(rest) != unsynced-tails[0].Taken {
			t.Errorf("%+v: %d bytes are left, with %d synced and %d unsynced ones", tails[0], len(left), kept, rest)
		}
	}
}

func TestAFileThatWasSyncedBeforeItMovedInIsNotCut(t *testing.T) {
	dir, staged := t.TempDir(), filepath.Join(t.TempDir(), "staged")
	asServer(t, dir, func() error {
		return errors.Join(appendAround(staged, (*os.File).Sync), os.Rename(staged, filepath.Join(dir, "0.log")))
	})
	tails, err := CutTails(dir, []string{"*.log"}, nil, 1)
	if err != nil || len(tails) != 1 || tails[0].Unsynced != 600 {
		t.Errorf("%+v, %v", tails, err)
	}
}

func TestNothingIsTakenFromAServerThatSyncsInAWayThatIsNotFollowed(t *testing.T) {
	dir := t.TempDir()
	asServer(t, dir, func() error {
		return appendAround(filepath.Join(dir, "orders-0/0.log"), func(f *os.File) error {
			again, err := os.OpenFile(f.Name(), os.O_WRONLY|os.O_SYNC, 0)
			if err != nil {
				return err
			}
			return again.Close()
		})
	})
	if tails, err := CutTails(dir, []string{"*/*.log"}, nil, 1); len(tails) > 0 || err == nil || !strings.Contains(err.Error(), "O_SYNC") {
		t.Errorf("%v, %v", tails, err)
	}
}

func TestAReadOnlyFileIsMarkedWithoutRoot(t *testing.T) {
	if err := Watchable(); err != nil {
		t.Skip(err)
	}
	path := filepath.Join(t.TempDir(), "snapshot")
	must(t, os.WriteFile(path, []byte("abc"), 0o400))
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		var none [2]unix.CapUserData
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
		done <- errors.Join(err, markSynced(path))
	}()
	must(t, <-done)
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	info, err := f.Stat()
	must(t, err)
	if length, err := syncedLength(f); length != 3 || err != nil || info.Mode() != 0o400 {
		t.Errorf("%d bytes are synced, and the mode is %v: %v", length, info.Mode(), err)
	}
}

func TestNodeJSKeepsItsPowerLosses(t *testing.T) {
	if _, err := exec.LookPath("node"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	node := exec.Command("node", "-e", `require("fs").writeFile("0.log", "x", () => {})`)
	node.Dir, node.Env = dir, append(os.Environ(), "UV_USE_IO_URING=1")
	asServer(t, dir, node.Run)
	if tails, err := CutAll(dir, nil, 1); err != nil || len(tails) != 1 {
		t.Errorf("took %v: %v", tails, err)
	}
}

// The first listener stands for that of WSL2, which every process inherits.
func TestASecondListenerIsRefused(t *testing.T) {
	asServer(t, t.TempDir(), func() error {
		if _, err := install(nil, false); !errors.Is(err, unix.EBUSY) {
			t.Errorf("under another listener: %v", err)
		}
		return nil
	})
	must(t, CanListen())
}
