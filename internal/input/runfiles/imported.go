package runfiles

import (
	"os"
	"path/filepath"
)

// Mark is the folder that marks an imported run or gate. An archive brings only regular files, so
// it cannot replace the mark.
const Mark = ".imported"

// MarkImported comes before the first file is unpacked, because the import may be killed.
func MarkImported(dir string) error { return os.MkdirAll(filepath.Join(dir, Mark), 0o755) }

// Imported reports whether a folder was imported, or lies within one that was. It follows links.
func Imported(dir string) bool {
	here, err := os.Stat(dir)
	for err == nil {
		// filepath.Join would drop "link/..". Only the kernel knows the real parent.
		if mark, err := os.Stat(dir + "/" + Mark); err == nil && mark.IsDir() {
			return true
		}
		child := here
		dir += "/.."
		if here, err = os.Stat(dir); err == nil && os.SameFile(here, child) {
			break // the root
		}
	}
	return false
}
