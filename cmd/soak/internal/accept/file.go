package accept

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/history"
	"soak/internal/hinted"
	"soak/internal/knownfile"
	"soak/internal/userfile"
	"soak/results/gate"
)

// maxFile is the size of the largest gate file.
const maxFile = 1 << 20

// Options say what to accept, and where to write it.
type Options struct {
	File  string
	Names []string // of the failures to accept; none: all

	Owner, Expires, Why string
}

// Accept adds the entries that a file lacks, and returns them. It leaves an invalid file alone,
// also one with an expired entry.
func (h *Hunt) Accept(o Options, now time.Time) (added []knownfile.Entry, err error) {
	wanted, err := h.entries(o)
	if err != nil {
		return nil, err
	}
	src, plan, err := read(o.File, now)
	if err != nil {
		return nil, err
	}
	for _, entry := range wanted {
		isAdded := slices.ContainsFunc(added, func(other knownfile.Entry) bool { return other.Subject() == entry.Subject() })
		if !isAdded && !hasEntry(plan, &entry) {
			added = append(added, entry)
		}
	}
	if added == nil {
		return nil, nil
	}
	extended, err := knownfile.Extend(src, added)
	if err == nil {
		err = checkExtended(o.File, extended, countEntries(plan)+len(added), now)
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

// entries would accept the chosen failures. Known bugs of Kafka share one, unless they are named.
func (h *Hunt) entries(o Options) (entries []knownfile.Entry, err error) {
	defects, err := h.chosen(o.Names)
	for _, d := range defects {
		switch bug := d[0].KnownBug; {
		case bug == "":
			entries = append(entries, h.entriesOf(d)...)
		case len(o.Names) > 0:
			entries = append(entries, knownfile.Entry{KnownBug: bug, Why: d[0].Headline()})
		default:
			entries = append(entries, knownfile.Entry{KnownBug: knownfile.AllBugs, Why: "Kafka itself has them"})
		}
	}
	for i := range entries {
		entry := &entries[i]
		entry.Owner, entry.Expires = o.Owner, o.Expires
		if o.Why != "" {
			entry.Why += "; " + o.Why
		}
	}
	return entries, err
}

// read returns a file's text and its entries. A file that is missing, or has only comments, has no
// entries.
func read(path string, now time.Time) ([]byte, *gate.Plan, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &gate.Plan{}, nil
	}
	if err == nil && !info.Mode().IsRegular() {
		return nil, nil, &hinted.Problem{Msg: path + " is no regular file", Hint: "name another file with --known"}
	}
	src, err := userfile.ReadFile(path, maxFile)
	if err != nil {
		return nil, nil, &hinted.Problem{Msg: "reading the known failures", Err: err, Hint: "name another file with --known"}
	}
	if knownfile.IsBlank(src) {
		return src, &gate.Plan{}, nil
	}
	plan, err := gate.ParseKnown(path, src, now)
	return src, plan, err
}

func countEntries(plan *gate.Plan) int { return len(plan.Known) + len(plan.KnownOfProbe) }

// checkExtended refuses a text that a hunt would not read as so many entries.
func checkExtended(path string, text []byte, entries int, now time.Time) error {
	if len(text) > maxFile {
		return errors.New("the file would be too large")
	}
	plan, err := gate.ParseKnown(path, text, now)
	if err == nil && countEntries(plan) != entries {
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
	info, err := os.Stat(target)
	if err != nil {
		return err
	}
	if err := history.WriteFileAtomic(target, text); err != nil {
		return err
	}
	return os.Chmod(target, info.Mode().Perm())
}
