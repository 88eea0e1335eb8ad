package shard

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"soak/history"
	"soak/internal/input/localfile"
	"soak/internal/input/runfiles"
)

// Bring puts a shard's run folder into the merged folder, whole or not at all, and returns its new
// path. One that is there already stays. name comes from the shard's files, so only its last
// element counts.
func Bring(from, name, to string) (string, error) {
	name = filepath.Base(name)
	source, target := filepath.Join(from, name), filepath.Join(to, name)
	if _, err := os.Lstat(filepath.Join(source, history.RunFile)); err != nil || !filepath.IsLocal(name) || name == "." {
		return "", Damaged(source, errors.New("this run of the shard is missing"))
	}
	if _, err := os.Lstat(target); err == nil {
		return target, nil
	}
	unfinished, err := os.MkdirTemp(to, ".merging-")
	if err != nil {
		return "", fmt.Errorf("bringing in %s: %w", source, err)
	}
	err = errors.Join(os.Chmod(unfinished, 0o755), linkTree(source, unfinished))
	if err == nil && runfiles.Imported(source) {
		err = runfiles.MarkImported(unfinished)
	}
	if err == nil {
		err = os.Rename(unfinished, target)
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("bringing in %s: %w", source, err), os.RemoveAll(unfinished))
	}
	return target, nil
}

// linkTree leaves out symbolic links, which could lead to any file of this machine.
func linkTree(source, target string) error {
	return filepath.WalkDir(source, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		relative, err := filepath.Rel(source, path)
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.MkdirAll(filepath.Join(target, relative), 0o755)
		case !entry.Type().IsRegular():
			return nil
		}
		// A link will do: Soak replaces the files of an ended run, and never changes one in place.
		return localfile.LinkOrCopy(path, filepath.Join(target, relative), 0o644)
	})
}
