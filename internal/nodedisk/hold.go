package nodedisk

import (
	"path/filepath"
	"sync"
)

// holds has a channel for each folder whose syncs wait. It is closed at their release. Like the
// filter of a watch, it belongs to the process.
var holds sync.Map

// HoldSyncs keeps each sync of a file in a folder from beginning, as a disk does that hangs. This
// process must watch the folder.
func HoldSyncs(dir string) (release func()) {
	if real, err := filepath.EvalSymlinks(dir); err == nil { // or it is not watched
		dir = real
	}
	released := make(chan struct{})
	holds.Store(dir, released)
	return func() {
		holds.Delete(dir)
		close(released)
	}
}
