package accept

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/internal/text/hinted"
	"soak/results/known"
)

// Options say what to accept, and where to write it.
type Options struct {
	File  string
	Names []string // of the failures to accept; none: all

	Owner, Why string
	Until      time.Time // the day after the last one
}

// Accept writes into o.File the entries that it lacks to accept the result, and returns them. It
// leaves an invalid file alone, also one with an expired entry.
func (r *Result) Accept(o Options, now time.Time) (added []known.Entry, err error) {
	chosen, err := r.only(o.Names)
	if err != nil {
		return nil, err
	}
	src, file, err := read(o.File, now)
	if err != nil {
		return nil, err
	}
	for _, entry := range chosen.missingEntries(file, now) {
		entry.Owner, entry.Until = o.Owner, o.Until
		if o.Why != "" {
			entry.Why += "; " + o.Why
		}
		isInFile := slices.ContainsFunc(file.Entries, func(old known.Entry) bool { return old.Identity() == entry.Identity() })
		if !isInFile {
			added = append(added, entry)
		}
	}
	if added == nil {
		return nil, nil
	}
	extended, err := known.Extend(src, added)
	if err == nil {
		err = checkExtended(o.File, extended, len(file.Entries)+len(added), now)
	}
	if err != nil {
		hint := "write known_failures at the start of a line, with a dash before each entry; or name a new file with --known"
		return nil, &hinted.Problem{Msg: "adding entries to " + o.File, Err: err, Hint: hint}
	}
	if err := replace(o.File, extended); err != nil {
		return nil, &hinted.Problem{Msg: "writing " + o.File, Err: err, Hint: "name another file with --known"}
	}
	return added, nil
}

// read returns a file's text and its entries. A missing file has none.
func read(path string, now time.Time) ([]byte, *known.File, error) {
	src, err := known.ReadText(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, &hinted.Problem{Msg: "reading the known failures", Err: err, Hint: "name another file with --known"}
	}
	file, err := known.Parse(path, src, now)
	return src, file, err
}

// checkExtended refuses a text that would not be read as so many entries.
func checkExtended(path string, text []byte, entries int, now time.Time) error {
	if len(text) > known.MaxFile {
		return errors.New("the file would be too large")
	}
	file, err := known.Parse(path, text, now)
	if err == nil && len(file.Entries) != entries {
		return errors.New("its list has an unusual form")
	}
	return err
}

// replace writes a file atomically. It follows a symbolic link, and keeps the file's permissions.
func replace(path string, text []byte) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil { // it is new
		return history.WriteFileAtomic(path, text)
	}
	return history.WriteFileAtomic(target, text)
}
