package nodedisk

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// Erased is what a folder has lost.
type Erased struct {
	Files int   `json:"files"`
	Bytes int64 `json:"bytes"`
}

// Erase deletes all in a folder but the files and folders to keep, whose paths are relative to it.
// It looks again afterwards, so what it reports is gone.
func Erase(dir string, keep []string) (gone Erased, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return gone, err
	}
	defer root.Close()
	doomed, err := allBut(root, keep)
	if err != nil {
		return gone, err
	}
	for _, name := range doomed {
		if err := gone.count(root, name); err != nil {
			return gone, err
		}
		if err := root.RemoveAll(name); err != nil {
			return gone, err
		}
	}
	left, err := allBut(root, keep)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("%q is there again: something still writes to %s", left[0], dir)
	}
	return gone, err
}

// allBut lists the topmost files and folders that hold nothing to keep.
func allBut(root *os.Root, keep []string) (names []string, err error) {
	err = fs.WalkDir(root.FS(), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || name == "." || slices.ContainsFunc(keep, func(k string) bool { return strings.HasPrefix(k, name+"/") }) {
			return err
		}
		if !slices.Contains(keep, name) {
			names = append(names, name)
		}
		if d.IsDir() {
			return fs.SkipDir
		}
		return nil
	})
	return names, err
}

// count adds the files at or below a name. It follows no link.
func (e *Erased) count(root *os.Root, name string) error {
	if info, err := root.Lstat(name); err != nil || info.Mode()&fs.ModeSymlink != 0 {
		return err
	}
	return fs.WalkDir(root.FS(), name, func(_ string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			e.Files, e.Bytes = e.Files+1, e.Bytes+info.Size()
		}
		return err
	})
}
