package history

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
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
	if _, err := os.Stat(filepath.Join(dir, DiskFullFile)); err == nil { // its time must stay
		return nil
	}
	if err := os.WriteFile(filepath.Join(dir, DiskFullFile), nil, 0o644); err != nil {
		_ = os.Remove(filepath.Join(dir, RunFile)) // an earlier call may have done so
		return fmt.Errorf("noting that the disk is full: %w", err)
	}
	return nil
}

// DiskWasFull is the HarnessError of a run whose run.json does not know of the full disk.
const DiskWasFull = "a disk was full"

// readDiskFull looks for DiskFullFile. If run.json does not say when the disk was full, the time of
// that file does. A copy of the folder has a later time, which must not count for a run that the
// full disk has cut short.
func (r *Run) readDiskFull(dir string) {
	mark, err := os.Stat(filepath.Join(dir, DiskFullFile))
	if err != nil {
		return
	}
	if marked := mark.ModTime().UnixNano(); r.DiskFullAt == 0 && len(r.Phases) > 0 {
		const longestPhaseBeyondLoad = int64(10 * time.Minute)
		last := r.Phases[len(r.Phases)-1]
		cameToItsEnd := r.HarnessError == "" && last.End != 0
		if cameToItsEnd || marked < last.Start+r.Duration+longestPhaseBeyondLoad {
			r.DiskFullAt = marked
		}
	}
	r.DiskFull = true
	r.HarnessError = cmp.Or(r.HarnessError, DiskWasFull)
}
