package history

import (
	"errors"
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
