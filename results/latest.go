package results

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/google/renameio/v2"

	"soak/history"
	"soak/internal/input/runfiles"
)

// GateFile has the result of a gate, in the gate's folder.
const GateFile = "gate.json"

// MakeLatest points latest at this folder, as if its run had just begun on this machine.
func (f *Folder) MakeLatest() error { return PointLatest(filepath.Dir(f.path), f.Name()) }

// PointLatest points latest at a folder beside it, unless the user has taken that name.
func PointLatest(parent, name string) error {
	if err := relinkLatest(parent); err != nil {
		return err
	}
	if LatestIsTaken(parent) {
		return nil
	}
	return linkLatest(parent, name)
}

// linkLatest points the link latest in parent at the folder name. It renames a new link over the
// old one, so a reader always finds one. The link is relative, so that the whole tree can be moved.
func linkLatest(parent, name string) error {
	if err := renameio.Symlink(name, filepath.Join(parent, Latest)); err != nil {
		return fmt.Errorf("linking %s: %w", Latest, err)
	}
	return nil
}

// relinkLatest makes latest a link again if it has become a copy of a run or gate, as it does in a
// CI artifact. The copy is moved to a hidden name. It is deleted only if the original has all its
// files, so that nothing is lost.
func relinkLatest(parent string) error {
	isCopy, original := copiedLatest(parent)
	if !isCopy {
		return nil
	}
	aside := filepath.Join(parent, "."+Latest+"-"+NewID())
	if err := os.Rename(filepath.Join(parent, Latest), aside); err != nil {
		if isStillCopy, _ := copiedLatest(parent); !isStillCopy { // a parallel run has replaced it
			return nil
		}
		return fmt.Errorf("replacing the copy of the latest run by a link: %w", err)
	}
	if original == "" { // there is nothing to link to
		return nil
	}
	if !hasAllFiles(filepath.Join(parent, original), aside) {
		return linkLatest(parent, original)
	}
	return errors.Join(linkLatest(parent, original), os.RemoveAll(aside))
}

// hasAllFiles reports whether the original has each file of a copy, with the same size.
func hasAllFiles(original, copied string) bool {
	err := fs.WalkDir(os.DirFS(copied), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		have, errOfOriginal := os.Stat(filepath.Join(original, name))
		want, errOfCopy := entry.Info()
		if errOfOriginal != nil || errOfCopy != nil || have.Size() != want.Size() {
			return fs.ErrNotExist
		}
		return nil
	})
	return err == nil
}

// copiedLatest reports whether latest is not a link, but a copied folder of a run or gate. original
// is the name of the sibling folder with an identical description file, or "" if there is none.
func copiedLatest(parent string) (isCopy bool, original string) {
	if info, err := os.Lstat(filepath.Join(parent, Latest)); err != nil || !info.IsDir() {
		return false, ""
	}
	copied := descriptionIn(filepath.Join(parent, Latest))
	if copied == nil {
		return false, ""
	}
	names, _ := runNames(parent) // a folder that cannot be read has no original
	i := slices.IndexFunc(names, func(name string) bool {
		return bytes.Equal(copied, descriptionIn(filepath.Join(parent, name)))
	})
	if i < 0 {
		return true, ""
	}
	return true, names[i]
}

// descriptionIn reads the file that describes a folder's run or gate. It is nil if there is none.
func descriptionIn(dir string) []byte {
	for _, name := range []string{history.RunFile, GateFile} {
		if text, err := runfiles.Read(filepath.Join(dir, name)); err == nil {
			return text
		}
	}
	return nil
}

// LatestIsTaken reports whether latest is anything but Soak's link. That link points at a run or
// gate beside it, which may have been removed since.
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

// LatestIn returns the folder of the run or gate that the word latest means under parent, or "" if
// there is none. Normally that is the target of Soak's link. In a copied tree, the link may be
// missing or have become a folder, and then the newest run counts.
func LatestIn(parent string) string {
	if target, err := os.Readlink(filepath.Join(parent, Latest)); err == nil && !LatestIsTaken(parent) {
		return filepath.Join(parent, filepath.Base(target))
	}
	isCopy, original := copiedLatest(parent)
	newestFirst, _ := runNames(parent) // a folder that cannot be read has no runs
	if len(newestFirst) == 0 {
		if isCopy {
			return filepath.Join(parent, Latest)
		}
		return ""
	}
	newest := newestFirst[0]
	// Names have only seconds. Among runs of the same second, the copy shows which was the latest.
	if original != "" && !timeOf(original).Before(timeOf(newest)) {
		newest = original
	}
	return filepath.Join(parent, newest)
}

// RealPath resolves the symbolic links in the path of a run or gate. If the path is a folder named
// latest that is a copy of a run beside it, it returns the path of that run.
func RealPath(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if filepath.Base(path) != Latest {
		return path
	}
	if _, original := copiedLatest(filepath.Dir(path)); original != "" {
		return filepath.Join(filepath.Dir(path), original)
	}
	return path
}
