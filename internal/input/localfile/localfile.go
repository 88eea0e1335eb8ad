// Package localfile asks about the files of this machine, and copies them. Commands, drivers and
// readers of settings call it, where the standard library would take several calls.
//
//	if localfile.IsRegular(path) { … }
//
// It follows symbolic links, and must import nothing of Soak. A path that cannot be looked at
// counts as absent.
package localfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Exists reports whether there is anything at a path.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// IsRegular reports whether a path names a regular file, and no folder, pipe or device.
func IsRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// IsFolder reports whether a path names a folder.
func IsFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// BytesUnder adds up the files in and below a folder. Files that vanish meanwhile count nothing.
func BytesUnder(dir string) (n int64) {
	// The walk itself cannot fail: each error is passed over below.
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			n += info.Size()
		}
		return nil
	})
	return n
}

// Stream writes a file's content to w, such as a hash, without holding all of it in memory.
func Stream(w io.Writer, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(w, file)
	return err
}

// LinkOrCopy gives a file a second name. Across file systems it makes a copy with this mode
// instead. It overwrites nothing.
func LinkOrCopy(from, to string, mode fs.FileMode) error {
	if os.Link(from, to) == nil {
		return nil
	}
	return Copy(from, to, mode)
}

// Copy makes a new file with this mode. It overwrites nothing.
func Copy(from, to string, mode fs.FileMode) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	copied, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(copied, source)
	return errors.Join(err, copied.Close())
}
