package gate

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/results"
)

// MarkNotBegun points gates/latest at a new folder, which says why a gate did not begin. Otherwise
// CI would show the verdict of the gate before. It does nothing if there is no earlier gate.
func MarkNotBegun(parent string, exit int, why string) error {
	_, err := Open(parent, filepath.Join(parent, foldersDir, results.Latest))
	if errors.Is(err, ErrNoGate) {
		return nil
	}
	now := time.Now()
	dir, err := MakeFolder(parent, "not-begun", now)
	if err != nil { // as on a full disk, where removing still works
		latest := filepath.Join(parent, foldersDir, results.Latest)
		if _, notLink := os.Readlink(latest); notLink != nil {
			return err
		}
		return os.Remove(latest)
	}
	sentence := "this gate did not begin: " + why
	text, err := json.MarshalIndent(&Result{
		Format: Format, Started: now, Ended: now, Exit: exit, Outcome: NotRun, Sentence: sentence,
		Missing: sentence, Repetitions: []Repetition{},
	}, "", "  ")
	if err == nil {
		err = history.WriteFileAtomic(filepath.Join(dir, ResultFile), text)
	}
	return errors.Join(err, results.WriteNotBegun(dir, PageFile, sentence))
}

// LastBegun resolves a reference to a gate. If ref is gates/latest, and that only records a command
// that failed to begin, it returns the folder of the newest gate that did begin. In every other
// case it returns ref unchanged.
func LastBegun(parent, ref string) string {
	named, err := Open(parent, ref)
	if err != nil || named.Outcome != NotRun || filepath.Base(ref) != results.Latest {
		return ref
	}
	for _, s := range slices.Backward(storedIn(filepath.Dir(named.Dir))) {
		if s.Outcome != NotRun {
			return s.Dir
		}
	}
	return ref
}
