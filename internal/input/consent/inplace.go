package consent

import (
	"path/filepath"
	"strings"
	"time"

	"soak/internal/input/runfiles"
)

// MadeInPlace reports whether dir is the very folder that a run on this machine has created. Such a
// folder's name begins with the time of its birth, which the kernel keeps and no archive can set.
// So this also recognises runs of releases that noted nothing in the state directory.
func MadeInPlace(dir string) bool {
	const nameLayout, slack = "20060102T150405Z", 3 * time.Second // as in package results
	path, err := filepath.EvalSymlinks(dir)
	if err == nil {
		path, err = filepath.Abs(path)
	}
	if err != nil || runfiles.Imported(path) {
		return false
	}
	stamp, _, _ := strings.Cut(filepath.Base(path), "-")
	named, err := time.Parse(nameLayout, stamp)
	born, isOwn := birthOfOwn(path)
	return err == nil && isOwn && born.Sub(named).Abs() < slack
}
