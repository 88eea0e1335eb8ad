package ledger

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/input/userfile"
)

// Names of the files beside the run folders.
const (
	File     = "runs.jsonl"
	PageFile = "index.html"
)

// file is runs.jsonl as it was read. Lines are only ever added, and a second line of a run counts
// only if it brings the measures. So files of several machines can be joined with cat.
type file struct {
	runs     map[string]*Run // by the folder's name, which has the run's time and id
	byID     map[string]*Run // the same without hunts, as a run's folder may be renamed or copied
	size     int64
	open     bool // the last line has no end
	wide     bool // it was saved as UTF-16
	text     string
	problems []Problem
}

func read(parent string) (*file, error) {
	path := filepath.Join(parent, File)
	f := &file{runs: map[string]*Run{}, byID: map[string]*Run{}}
	src, err := runfiles.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return nil, err
	}
	f.size = int64(len(src))
	f.text, err = userfile.Text(src)
	f.wide = !strings.HasSuffix(string(src), f.text)
	if err != nil && f.wide { // in UTF-8 the damage stays within its line, which parse reports
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	f.parse()
	return f, nil
}

func (f *file) parse() {
	f.open = f.text != "" && !strings.HasSuffix(f.text, "\n")
	number, bad, first := 0, 0, ""
	for line := range strings.Lines(f.text) {
		number++
		if line = strings.Trim(line, "\ufeff \t\r\n"); line == "" {
			continue
		}
		r := new(Run)
		err := json.Unmarshal([]byte(line), r)
		switch {
		case r.Format > format:
			err = errors.New("a newer version of Soak wrote it")
		case err == nil && (r.Folder == "" || r.Format < 1):
			err = errors.New("it describes no run")
		}
		if err == nil {
			f.take(r)
		} else if bad++; bad == 1 {
			first = fmt.Sprintf("line %d: %v", number, err)
		}
	}
	if bad > 1 {
		first += fmt.Sprintf("; and %d more lines", bad-1)
	}
	if bad > 0 {
		f.problems = append(f.problems, Problem{File, first})
	}
}

// take reports whether the line adds something.
func (f *file) take(r *Run) bool {
	old := cmp.Or(f.runs[r.Folder], f.byID[r.ID])
	if old != nil && (old.Measures != nil || r.Measures == nil) {
		return false
	}
	if old != nil {
		r.Folder, r.Time = old.Folder, old.Time
	}
	f.runs[r.Folder] = r
	if r.ID != "" && r.Hunt == "" {
		f.byID[r.ID] = r
	}
	return true
}

// add appends lines. The caller has the lock.
func (f *file) add(parent string, runs []Run) error {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	for i := range runs {
		if f.take(&runs[i]) {
			if err := enc.Encode(&runs[i]); err != nil {
				return err
			}
		}
	}
	if b.Len() == 0 {
		return nil
	}
	lines := b.String()
	if f.open {
		lines = "\n" + lines
	}
	path := filepath.Join(parent, File)
	if f.wide {
		return history.WriteFileAtomic(path, []byte(f.text+lines))
	}
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = out.WriteString(lines)
	return errors.Join(err, out.Sync(), out.Close())
}

// changed reports whether another process has written since the file was read.
func (f *file) changed(parent string) bool {
	info, err := os.Stat(filepath.Join(parent, File))
	return err == nil && info.Size() != f.size
}

// lockPatience is far longer than anybody needs the lock, unless that process is stopped.
const lockPatience = 20 * time.Second

// lock takes the folder for this process, until unlock or the process's end.
func lock(parent string) (unlock func(), err error) {
	ctx, cancel := context.WithTimeout(context.Background(), lockPatience)
	defer cancel()
	dir := flock.New(parent, flock.SetFlag(os.O_RDONLY))
	// A file system without locks still appends whole lines, and replaces the page as a whole.
	if _, err := dir.TryLockContext(ctx, 10*time.Millisecond); errors.Is(err, context.DeadlineExceeded) {
		return nil, fmt.Errorf("another process has held the lock on %s for %s", parent, lockPatience)
	}
	return func() { _ = dir.Close() }, nil // nothing was written to it
}
