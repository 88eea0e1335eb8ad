package campaign

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"soak/campaign/internal/jsonlines"
	"soak/chaos/scenario"
)

// JournalFile is the name of a campaign's journal in its folder.
const JournalFile = "campaign.jsonl"

// journalFormat is the version of the journal.
const journalFormat = 1

// Header is the first line of a journal: what its seeds were run with. Only a campaign with the
// same header may continue it.
type Header struct {
	Format   int      `json:"format"`
	Version  string   `json:"version"`
	Commit   string   `json:"commit"`
	Bugs     []string `json:"bugs,omitempty"`
	Scenario string   `json:"scenario,omitempty"` // YAML that every seed runs; "": what it draws
}

// Journal keeps the answers of a campaign, one line a seed, so that one that was interrupted goes on where it was.
type Journal struct {
	w io.WriteCloser
}

// OpenJournal opens the journal in dir, creates it if need be, and passes each stored answer to
// each. An incomplete last line is removed: its seed is run again.
func OpenJournal(dir string, h Header, each func(*Answer)) (*Journal, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("making the campaign's folder: %w", err)
	}
	path := filepath.Join(dir, JournalFile)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("opening the campaign's journal: %w", err)
	}
	lines, err := jsonlines.Resume(f, func(n int, line []byte) error { return h.read(path, n, line, each) })
	j := &Journal{w: f}
	if err == nil && lines == 0 {
		h.Format = journalFormat
		err = j.line(h)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return j, nil
}

// read takes the nth line of a journal.
func (h Header) read(path string, n int, line []byte, each func(*Answer)) (err error) {
	if n == 1 {
		err = h.check(line, path)
	} else {
		var a Answer
		if err = json.Unmarshal(line, &a); err == nil {
			each(&a)
		}
	}
	if _, refused := errors.AsType[*scenario.Error](err); err == nil || refused {
		return err
	}
	return &scenario.Error{Msg: fmt.Sprintf("%s:%d: %v", path, n, err), Hint: "the journal was edited or is damaged; restore it, or begin anew in another folder with --out DIR"}
}

// check compares a journal's first line with this campaign.
func (h Header) check(line []byte, path string) error {
	var old Header
	dec := json.NewDecoder(bytes.NewReader(line))
	if err := dec.Decode(&old); err != nil {
		return err
	}
	another := "begin another campaign with --out DIR"
	switch {
	case old.Format > journalFormat:
		return &scenario.Error{Msg: fmt.Sprintf("%s has the format %d; this version knows %d", path, old.Format, journalFormat), Hint: "use the version of soak that wrote it, or " + another}
	case old.Format < 1:
		return errors.New("no journal of a campaign begins like this")
	case old.Version != h.Version || old.Commit != h.Commit:
		return &scenario.Error{Msg: fmt.Sprintf("the campaign in %s was run with soak %s (commit %s), this is %s (%s): its seeds may be other runs now", path, old.Version, old.Commit, h.Version, h.Commit), Hint: "git checkout " + old.Commit + " and build to go on with it, or " + another}
	case !slices.Equal(old.Bugs, h.Bugs):
		return &scenario.Error{Msg: fmt.Sprintf("the campaign in %s had these injected bugs: %q, this one: %q", path, strings.Join(old.Bugs, ", "), strings.Join(h.Bugs, ", ")), Hint: "give the same --bug flags, or " + another}
	case old.Scenario != h.Scenario:
		return &scenario.Error{Msg: fmt.Sprintf("the campaign in %s ran another scenario", path), Hint: "give the same one, or " + another}
	}
	return nil
}

// Add writes an answer. After an error nothing more may be added; what was added before is
// complete.
func (j *Journal) Add(a *Answer) error { return j.line(a) }

func (j *Journal) line(v any) error {
	if err := jsonlines.Append(j.w, v); err != nil {
		return fmt.Errorf("writing the campaign's journal: %w", err)
	}
	return nil
}

// Close closes the file.
func (j *Journal) Close() error { return j.w.Close() }
