package results

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
)

// MakeLatest points latest at this folder, as if its run had just begun on this machine.
func (f *Folder) MakeLatest() error { return PointLatest(filepath.Dir(f.path), f.Name()) }

// PointLatest points latest at a folder beside it, unless the user has taken that name. It makes
// the link under another name first: a reader finds the old one or the new one, never none. The
// link is relative, so that the whole tree can be moved.
func PointLatest(parent, name string) error {
	if LatestIsTaken(parent) {
		return nil
	}
	tmp := filepath.Join(parent, "."+Latest+"-"+name)
	if err := os.Symlink(name, tmp); err != nil {
		return fmt.Errorf("linking %s: %w", Latest, err)
	}
	if err := os.Rename(tmp, filepath.Join(parent, Latest)); err != nil {
		return errors.Join(fmt.Errorf("linking %s: %w", Latest, err), os.Remove(tmp))
	}
	return nil
}

// LatestIsTaken reports whether latest is the user's own file, folder or link. Soak's link points
// at a run or gate beside it, which may have been removed since.
func LatestIsTaken(parent string) bool {
	link := filepath.Join(parent, Latest)
	target, err := os.Readlink(link)
	if err != nil {
		return exists(link)
	}
	if filepath.Clean(target) != filepath.Base(target) {
		return true
	}
	path := filepath.Join(parent, target)
	_, notRun := openPath(path) // an imported run can have any name
	return timeOf(target).IsZero() && notRun != nil && exists(path)
}
