package servers

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"syscall"

	"soak/campaign"
	"soak/campaign/internal/jsonlines"
	"soak/campaign/swarm"
	"soak/results"
)

// journalFormat is the version of the journal.
const journalFormat = 1

// anotherCampaign ends the advice where a journal does not fit.
const anotherCampaign = "begin another campaign with --out DIR"

// Header is the first line of a journal: what its seeds were run on. Only a campaign with the same
// header may continue it.
type Header struct {
	Format  int    `json:"format"`
	Version string `json:"version"` // of Soak
	Commit  string `json:"commit"`

	// Scenario is the YAML that every seed runs, or Drawn. It is never empty, so that the
	// simulator's campaign refuses this journal.
	Scenario string `json:"scenario"`

	Profile string            `json:"profile"`
	Driver  string            `json:"driver"`
	Flags   map[string]string `json:"flags,omitempty"` // the others that shape the runs, by name
	// Digests of the profile's texts, of the server's files or image, and of the user's settings.
	ProfileSum  string `json:"profile_sum"`
	ReleaseSum  string `json:"release_sum"`
	SettingsSum string `json:"settings_sum"`
}

// Drawn is Header.Scenario where each seed draws its own.
const Drawn = "drawn"

// Differs says how another campaign differs from this one, in words that follow "the campaign".
// It is "" if one may continue the other.
func (h Header) Differs(now Header) string {
	switch {
	case h.Profile == "":
		return "is one of the simulator"
	case h.Version != now.Version || h.Commit != now.Commit:
		return fmt.Sprintf("was run with soak %s (commit %s), and this is %s (%s)", h.Version, h.Commit, now.Version, now.Commit)
	case h.Profile != now.Profile:
		return "ran the profile " + h.Profile
	case h.Driver != now.Driver:
		return "ran on the driver " + h.Driver
	case h.ReleaseSum != now.ReleaseSum:
		return "ran another release: the server's files or its image differ"
	case h.SettingsSum != now.SettingsSum:
		return "had other settings (--config)"
	case !maps.Equal(h.Flags, now.Flags):
		return "had " + otherFlag(h.Flags, now.Flags)
	case h.ProfileSum != now.ProfileSum:
		return "ran another version of the profile's file"
	case h.Scenario != now.Scenario:
		return "ran another scenario"
	}
	return ""
}

// otherFlag names the first of the flags that differ, as it was.
func otherFlag(was, is map[string]string) string {
	first := ""
	for _, flags := range []map[string]string{was, is} {
		for name := range flags {
			if was[name] != is[name] && (first == "" || name < first) {
				first = name
			}
		}
	}
	if was[first] == "" {
		return "no --" + first
	}
	return "--" + first + " " + was[first]
}

// entry is a line after the header. It has one of its fields.
type entry struct {
	Survey *Survey `json:"survey,omitempty"`
	Result *Result `json:"run,omitempty"`
}

// Survey is what one short start has shown of a server, before any seed is drawn for it.
type Survey struct {
	Release string       `json:"release,omitempty"`
	Offers  swarm.Offers `json:"offers"`
	// Violated is the run's folder, if even this start without faults broke a guarantee.
	Violated string `json:"violated,omitempty"`
}

// journal keeps a campaign's results. It is locked while it is open.
type journal struct {
	file   *os.File
	header *Header // nil once it is written
}

// openJournal passes each stored entry to each. A new journal gets its header with its first entry,
// so that a campaign that never began does not bind the folder to a slip in its flags.
func openJournal(dir string, h Header, each func(entry)) (*journal, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, &results.Problem{Msg: "making the campaign's folder", Err: err, Hint: "choose another with --out DIR"}
	}
	path := filepath.Join(dir, campaign.JournalFile)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("opening the campaign's journal: %w", err)
	}
	// Where a file system has no locks, the campaign goes on without.
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, errors.Join(&results.Problem{Msg: "a campaign is under way in " + dir, Hint: "wait for its end, or " + anotherCampaign}, f.Close())
	}
	lines, err := jsonlines.Resume(f, func(n int, line []byte) error {
		if n == 1 {
			return h.check(line, path)
		}
		var e entry
		if err := json.Unmarshal(line, &e); err != nil || e == (entry{}) {
			return damaged(path, n)
		}
		each(e)
		return nil
	})
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	j := &journal{file: f}
	if lines == 0 {
		h.Format = journalFormat
		j.header = &h
	}
	return j, nil
}

func (h Header) check(line []byte, path string) error {
	var old Header
	if err := json.Unmarshal(line, &old); err != nil || old.Format < 1 {
		return damaged(path, 1)
	}
	if old.Format > journalFormat {
		return &results.Problem{Msg: fmt.Sprintf("%s has the format %d; this version knows %d", path, old.Format, journalFormat), Hint: "use the version of soak that wrote it, or " + anotherCampaign}
	}
	return Refusal(filepath.Dir(path), old.Differs(h))
}

// Refusal is the error for a campaign that cannot go on, for a reason from Header.Differs. Without
// a reason it is nil.
func Refusal(dir, differs string) error {
	if differs == "" {
		return nil
	}
	return &results.Problem{Msg: fmt.Sprintf("the campaign in %s %s", dir, differs), Hint: "give what it had, or " + anotherCampaign}
}

func damaged(path string, line int) error {
	return &results.Problem{Msg: fmt.Sprintf("%s:%d: this is no line of a campaign's journal", path, line), Hint: "restore the file, or " + anotherCampaign}
}

// add syncs the entry: it stands for minutes of work.
func (j *journal) add(e entry) (err error) {
	if j.header != nil {
		err, j.header = jsonlines.Append(j.file, j.header), nil
	}
	if err == nil {
		err = errors.Join(jsonlines.Append(j.file, e), j.file.Sync())
	}
	if err != nil {
		return fmt.Errorf("writing the campaign's journal: %w", err)
	}
	return nil
}
