// Package night keeps the journal of a run in rounds. The night's folder is a run folder without
// records. It has run.json, this journal, and the folders of the rounds that are still kept. All
// that is said of a night comes from run.json and the journal, so rounds may be pruned.
//
//	err := night.Begin(folder.Path(), night.Plan{Rounds: 48, Length: 10 * time.Minute, Spared: 2})
//	// After round n was judged in its own folder:
//	round := night.RoundOf(roundDir, n, 2)
//	err = night.Append(folder.Path(), round)
//	judged, err := results.Judge(folder) // renews the night's verdict, summary and page
//
// Package run writes the journal. Packages checkers and results read it. It judges nothing.
package night

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"soak/history"
	"soak/internal/input/runfiles"
)

// File is the journal: a line with the Plan, then a line for each Round.
const File = "rounds.jsonl"

// format is the journal's version.
const format = 1

// Plan is what a night was meant to be. Its run.json says the rest.
type Plan struct {
	Format int           `json:"format"` // set by Begin
	Rounds int           `json:"rounds"`
	Length time.Duration `json:"length"` // of a round's load
	Seed   uint64        `json:"seed,string"`
	Spared int32         `json:"spared,omitempty"` // the node that is not restarted; 0: none
	Server string        `json:"server,omitempty"` // "": the reference broker
}

// Journal is a night as far as it got.
type Journal struct {
	Plan
	Done []Round // in the order of their numbers
	Torn bool    // the last line was cut, and is left out
}

// Took is the time from the first round's start to the last one's end.
func (j *Journal) Took() time.Duration {
	var start, end int64
	for i := range j.Done {
		start, end = cmp.Or(start, j.Done[i].Start), max(end, j.Done[i].End)
	}
	return time.Duration(end - start)
}

// Kept is the folder of a round within the night's; "" if it was pruned, or lies outside.
func (r *Round) Kept(dir string) string {
	if _, err := os.Stat(filepath.Join(dir, r.Folder, history.RunFile)); err != nil || !filepath.IsLocal(r.Folder) || filepath.Clean(r.Folder) == "." {
		return ""
	}
	return r.Folder
}

// In reports whether a run folder is that of a night.
func In(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, File))
	return err == nil
}

// Begin makes a run folder that of a night.
func Begin(dir string, p Plan) error {
	p.Format = format
	line, err := json.Marshal(p)
	if err == nil {
		err = history.WriteFileAtomic(filepath.Join(dir, File), append(line, '\n'))
	}
	if err != nil {
		return fmt.Errorf("beginning the journal of rounds: %w", err)
	}
	return nil
}

// Append adds a round, and returns once it is on the disk. Numbers must rise.
func Append(dir string, r Round) error {
	line, err := json.Marshal(r)
	if err == nil {
		err = appendLine(filepath.Join(dir, File), append(line, '\n'))
	}
	if err != nil {
		return fmt.Errorf("adding round %d to the journal: %w", r.Number, err)
	}
	return nil
}

func appendLine(path string, line []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	before, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if _, err := f.Write(line); err != nil {
		// After a full disk, half a line would spoil the next one.
		return errors.Join(err, f.Truncate(before.Size()), f.Close())
	}
	return errors.Join(f.Sync(), f.Close())
}

// Read reads the journal. A last line without its end is left out, as a killed runner leaves one.
// Any other line that cannot be read is a *history.DamageError.
func Read(dir string) (*Journal, error) {
	text, err := runfiles.Read(filepath.Join(dir, File))
	if err != nil {
		return nil, fmt.Errorf("reading the journal of rounds: %w", err)
	}
	j, number := &Journal{}, int64(0)
	for line := range bytes.Lines(text) {
		if number++; number > 1 && !bytes.HasSuffix(line, []byte("\n")) && !json.Valid(line) {
			j.Torn = true
			break
		}
		if err := j.take(line); err != nil {
			return nil, &history.DamageError{File: File, Line: number, Err: err}
		}
	}
	if number == 0 {
		return nil, &history.DamageError{File: File, Line: 1, Err: errNoPlan}
	}
	return j, nil
}

var errNoPlan = errors.New("it is not the plan of a night")

func (j *Journal) take(line []byte) error {
	if j.Format == 0 {
		err := json.Unmarshal(line, &j.Plan)
		switch {
		case j.Format > format:
			return history.ErrNewerFormat
		case err == nil && (j.Format < 1 || j.Rounds < 1):
			return errNoPlan
		}
		return err
	}
	var r Round
	if err := json.Unmarshal(line, &r); err != nil {
		return err
	}
	if last := len(j.Done) - 1; r.Number < 1 || last >= 0 && r.Number <= j.Done[last].Number {
		return fmt.Errorf("round %d is out of order", r.Number)
	}
	j.Done = append(j.Done, r)
	return nil
}
