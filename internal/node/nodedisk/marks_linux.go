//go:build amd64 || arm64

package nodedisk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// Extended attributes follow a file through renames, go with it, and outlive whoever set them.
const (
	syncedMark  = "user.soak.synced"  // of a file: its written length at its last sync, in decimal
	watchedMark = "user.soak.watched" // of a data folder: allSeen, or why syncs may have been missed

	allSeen = "all"

	writable = 0o200 // by its owner
)

// markSynced notes that all which a file holds now is synced.
func markSynced(path string) error {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	length := info.Size()
	if f, err := os.Open(path); err == nil { // else all of it counts, so that too little is taken
		length = writtenLength(f, length)
		f.Close()
	}
	return setMark(path, syncedMark, strconv.AppendInt(nil, length, 10))
}

func setMark(path, mark string, value []byte) error {
	return whileWritable(path, func() error { return os.NewSyscallError("setxattr", unix.Setxattr(path, mark, value, 0)) })
}

// whileWritable changes a file even if it is read-only, as Kafka's snapshots are. It sets the mode
// through a descriptor, as the server may rename the file meanwhile.
func whileWritable(path string, change func() error) error {
	refused := change()
	if !errors.Is(refused, unix.EACCES) {
		return refused
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Mode()&writable != 0 {
		return refused
	}
	if err := f.Chmod(info.Mode() | writable); err != nil {
		return err
	}
	return errors.Join(change(), f.Chmod(info.Mode()))
}

// writtenLength is a file's size without a hole at its end, as preallocation leaves one. It is
// rounded up to a block. Where the file system does not tell holes, it is the size.
func writtenLength(f *os.File, size int64) (end int64) {
	for end < size {
		data, err := f.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return end
		}
		if err == nil {
			end, err = f.Seek(data, unix.SEEK_HOLE)
		}
		if err != nil || end <= data {
			break
		}
	}
	return size
}

// MarkAllSynced does so for what was written to a folder while nobody watched.
func MarkAllSynced(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return markSynced(path)
	})
}

// syncedLength is 0 for a file that was never synced.
func syncedLength(f *os.File) (int64, error) {
	var value [20]byte
	n, err := unix.Fgetxattr(int(f.Fd()), syncedMark, value[:])
	if errors.Is(err, unix.ENODATA) {
		return 0, nil
	}
	if err != nil {
		return 0, os.NewSyscallError("getxattr", err)
	}
	length, err := strconv.ParseUint(string(value[:n]), 10, 63)
	return int64(length), err
}

// maxReason bounds the value of watchedMark.
const maxReason = 512

// markWatched removes the old mark first, so that a failure leaves none.
func markWatched(dir, value string) error {
	_ = unix.Removexattr(dir, watchedMark) // there may be none
	if err := unix.Setxattr(dir, watchedMark, []byte(value[:min(len(value), maxReason)]), 0); err != nil {
		return fmt.Errorf("setting an extended attribute of %s: %w", dir, err)
	}
	return nil
}

// watched says why syncs in a folder may have been missed, nil if none was.
func watched(dir string) error {
	var value [maxReason]byte
	n, err := unix.Getxattr(dir, watchedMark, value[:])
	switch {
	case err != nil:
		return fmt.Errorf("nobody has watched %s: %w", dir, err)
	case string(value[:n]) != allSeen:
		return errors.New(string(value[:n]))
	}
	return nil
}
