package accept

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"soak/history"
	"soak/internal/input/localfile"
	"soak/results/known"
	"soak/results/listing"
)

// An inspection, a probe and an upgrade have no run that shows their findings. They list the
// entries that would accept these instead, in the field to_accept of their JSON.

// The commands that keep a file with Keep. Each has a folder of its own name below --out.
const (
	Inspect = "inspect"
	Probe   = "probe"
)

// upgrade writes such a file by itself, as a part of its report.
const upgrade = "upgrade"

var suggesting = []string{Inspect, Probe, upgrade}

func fileOf(command string) string { return command + ".json" }

// suggestion is what this package needs of such a file, or of the output of --json.
type suggestion struct {
	Type     string          `json:"type,omitempty"`
	Made     time.Time       `json:"made"`
	ToAccept []string        `json:"to_accept,omitempty"`
	Outcome  listing.Verdict `json:"outcome,omitempty"` // of an inspection or a probe
	// Only of an upgrade.
	Verdict    listing.Verdict `json:"verdict,omitempty"`
	Conditions []string        `json:"conditions,omitempty"`
}

// Keep stores the entries that would accept an inspection or a probe, so that it is the newest
// result below parent. One that holds makes no new folder, as no older result can be taken for it.
func Keep(parent, command string, outcome listing.Verdict, entries []string, now time.Time) error {
	if outcome == listing.Holds && !localfile.Exists(parent) {
		return nil
	}
	text, err := json.MarshalIndent(suggestion{Type: command, Made: now, Outcome: outcome, ToAccept: entries}, "", "  ")
	dir := filepath.Join(parent, command)
	if err := errors.Join(err, os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	return history.WriteFileAtomic(filepath.Join(dir, fileOf(command)), append(text, '\n'))
}

// result reads the suggested entries. They get a new day, so an old file's have not expired.
func (s *suggestion) result(path string) (*Result, error) {
	command := Inspect // its --json has no type
	if s.Type == upgrade || s.Type == Probe {
		command = s.Type
	}
	r := &Result{Path: path, Command: []string{command}}
	for _, line := range s.ToAccept {
		file, err := known.Parse(path, []byte("known_failures: ["+line+"]"), time.Time{})
		if err != nil {
			return nil, err
		}
		r.suggested = append(r.suggested, file.Entries...)
	}
	if s.Type == upgrade && s.Verdict != listing.Holds && len(r.suggested) == 0 {
		r.Lacking = []string{strings.Join(s.Conditions, "; ")}
	}
	return r, nil
}
