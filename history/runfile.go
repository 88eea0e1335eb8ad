package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"
)

// ErrNewerFormat is returned for a run folder written by a newer version of Soak.
var ErrNewerFormat = errors.New("the run folder has a newer format than this version of soak reads")

// ErrNotARun is returned where run.json is there but is no run's description.
var ErrNotARun = errors.New("run.json does not describe a run")

// WriteRun writes run.json into dir, whole or not at all: a reader sees the old one or the new one. A Format of 0
// is written as FormatVersion. A run with Payloads is written as PayloadFormat.
func WriteRun(dir string, run *Run) error {
	if run.DiskFull {
		if err := MarkDiskFull(dir); err != nil {
			return err
		}
	}
	out := *run
	if out.Format == 0 {
		out.Format = FormatVersion
	}
	if len(out.Payloads) > 0 {
		out.Format = max(out.Format, PayloadFormat)
	}
	data, err := json.MarshalIndent(&out, "", "  ")
	if err != nil {
		return fmt.Errorf("encoding %s: %w", RunFile, err)
	}
	if err := WriteFileAtomic(filepath.Join(dir, RunFile), append(data, '\n')); err != nil {
		return fmt.Errorf("writing the run's description: %w", err)
	}
	return nil
}

// WriteFileAtomic replaces the file at path by data: a hidden file beside it is written, synced and
// renamed. An existing file keeps its permissions. A symbolic link is replaced, not followed.
func WriteFileAtomic(path string, data []byte) error {
	beside := renameio.WithTempDir(filepath.Dir(path))
	return renameio.WriteFile(path, data, 0o644, beside, renameio.IgnoreUmask())
}

// ReadRun reads run.json of dir. A missing file wraps fs.ErrNotExist, one that is no run's ErrNotARun, one of
// a newer format ErrNewerFormat.
func ReadRun(dir string) (*Run, error) {
	data, err := readRunFile(filepath.Join(dir, RunFile))
	if err != nil {
		return nil, fmt.Errorf("reading the run's description: %w", err)
	}
	var run Run
	if err := json.Unmarshal(data, &run); err != nil {
		return nil, fmt.Errorf("reading %s: %w: %w", filepath.Join(dir, RunFile), ErrNotARun, err)
	}
	switch {
	case run.Format > PayloadFormat:
		return nil, fmt.Errorf("reading %s: %w (%d, known up to %d)", filepath.Join(dir, RunFile), ErrNewerFormat, run.Format, PayloadFormat)
	case run.Format < 1:
		return nil, fmt.Errorf("reading %s: %w: it has no format", filepath.Join(dir, RunFile), ErrNotARun)
	}
	for _, u := range run.Payloads {
		if !u.Kind.Known() {
			return nil, fmt.Errorf("reading %s: %w: it has operations of the kind %q", filepath.Join(dir, RunFile), ErrNewerFormat, u.Kind)
		}
	}
	if err := run.check(); err != nil {
		return nil, fmt.Errorf("reading %s: %w: %w", filepath.Join(dir, RunFile), ErrNotARun, err)
	}
	run.upgradeHistoryCut()
	run.readDiskFull(dir)
	if run.Version == "0.4.0" { // it has this only in its scenario; older ones have no use for it
		run.Contract.SmallQueue = strings.Contains(run.ScenarioYAML, "queued_bytes:")
	}
	return &run, nil
}
