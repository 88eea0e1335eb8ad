package history

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// ErrHistoryCut matches the errors of a Recorder that could not write all operations.
var ErrHistoryCut = errors.New("operations could not be recorded")

// writeError is a failed write to a file of the run folder.
type writeError struct {
	file string
	err  error
}

func (e *writeError) Error() string { return "recording to " + e.file + ": " + e.err.Error() }

func (e *writeError) Unwrap() error { return e.err }

func (e *writeError) Is(target error) bool {
	return target == ErrHistoryCut && strings.TrimSuffix(e.file, Compressed) == HistoryFile
}

// upgradeHistoryCut sets the field for runs of versions without it, whose wording cannot change.
func (r *Run) upgradeHistoryCut() {
	r.HistoryCut = r.HistoryCut || strings.Contains(r.HarnessError, "recording to history.jsonl")
}

// DiskFullFile marks the folder of a run during which a disk was full. It is empty, so that it
// fits where run.json cannot be written any more.
const DiskFullFile = "disk-full"

// MarkDiskFull writes DiskFullFile. If even that fails, it removes run.json, so that nobody judges
// the folder later as if nothing had happened.
func MarkDiskFull(dir string) error {
	if err := os.WriteFile(filepath.Join(dir, DiskFullFile), nil, 0o644); err != nil {
		_ = os.Remove(filepath.Join(dir, RunFile)) // an earlier call may have done so
		return fmt.Errorf("noting that the disk is full: %w", err)
	}
	return nil
}

func (r *Run) readDiskFull(dir string) {
	if _, err := os.Stat(filepath.Join(dir, DiskFullFile)); err == nil {
		r.DiskFull = true
		r.HarnessError = cmp.Or(r.HarnessError, "a disk was full")
	}
}
