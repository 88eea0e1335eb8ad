// Package stored is what the files of a data directory have in common, whichever log they belong
// to: how one is read and replaced whole, how their names are understood, and what is said of one
// that cannot be used.
package stored

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"soak/internal/node/vfs"
)

// temporary ends the names of files that are not in force yet.
const temporary = ".tmp"

// Temporary is where a file is written before it gets its name.
func Temporary(path string) string { return path + temporary }

// List gives the names in a directory, sorted. Where there is none it makes an empty one, durable
// in its parent.
func List(fsys vfs.FS, dir string) ([]string, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		if err = fsys.MkdirAll(dir); err == nil {
			err = fsys.SyncDir(filepath.Dir(dir))
		}
	}
	return names, err
}

// Number is the number from which a format made the name of a file; ours is false for names with
// another ending. One that has the ending and that the format does not make is a *DamageError.
func Number(dir, name, format string) (n uint64, ours bool, err error) {
	if filepath.Ext(name) != filepath.Ext(format) {
		return 0, false, nil
	}
	digits := strings.TrimFunc(name, func(r rune) bool { return r < '0' || r > '9' })
	if n, err = strconv.ParseUint(digits, 10, 63); err != nil || fmt.Sprintf(format, n) != name {
		return 0, true, &DamageError{File: filepath.Join(dir, name), Reason: fmt.Sprintf("%q is not a name that a log gives", name)}
	}
	return n, true, nil
}

// Unfinished reports whether a name is that of a file whose replacement was cut short.
func Unfinished(dir, name, format string) bool {
	_, ours, err := Number(dir, name, format+temporary)
	return ours && err == nil
}

// Replace makes a file that is under its name only whole and durable. Only a planted bug leaves it
// to the kernel.
func Replace(fsys vfs.FS, path string, b []byte, durable bool) error {
	f, err := fsys.Create(path + temporary)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err == nil && durable {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := fsys.Rename(path+temporary, path); err != nil || !durable {
		return err
	}
	return fsys.SyncDir(filepath.Dir(path))
}

// Read gives a whole file. One of more than limit bytes is a *DamageError: it may be anything.
func Read(fsys vfs.FS, path string, limit int64) (b []byte, err error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, &DamageError{File: path, Reason: fmt.Sprintf("%d bytes, at most %d", size, limit)}
	}
	b = make([]byte, size)
	return b, ReadAt(f, b, 0)
}

// ReadAt fills b, which the file's size says is there.
func ReadAt(f vfs.File, b []byte, pos int64) error {
	if n, err := f.ReadAt(b, pos); n < len(b) {
		return fmt.Errorf("read %s at byte %d: %w", f.Name(), pos, err)
	}
	return nil
}
