// Package journal is the file in which a campaign keeps its results, so that the same command goes
// on where it stopped. Packages campaign and campaign/clusters call it, each with its own entries.
//
//	j, err := journal.Open(dir, header, func(e *entry) error { … }) // each stored entry
//	err = j.Add(&e)
//	err = j.Close()
//
// The file is a header and then one line of JSON for each entry. It only grows, and its writer may
// be killed at any moment. One campaign at a time can have it open.
package journal

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"soak/chaos/scenario"
	"soak/internal/input/runfiles"
)

// File is the name of the journal in a campaign's folder.
const File = "campaign.jsonl"

// Journal takes entries of type E. It is not safe for concurrent use.
type Journal[E any] struct {
	w      io.WriteCloser
	header *Header // nil once it is written
}

// New begins a journal in w. The header is written with the first entry, so that a campaign that
// never began does not bind its folder to a slip in its flags.
func New[E any](w io.WriteCloser, h Header) *Journal[E] {
	h.Format = format
	return &Journal[E]{w: w, header: &h}
}

// Open locks the journal in dir, creates it if need be, and passes each stored entry to each. It
// removes an incomplete last line. If the journal is damaged, in use or another campaign's, the
// error is a *scenario.Error and the file stays as it is. An error of each counts as damage.
func Open[E any](dir string, h Header, each func(*E) error) (*Journal[E], error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("making the campaign's folder: %w", err)
	}
	// An entry of a real server stands for minutes of work. A simulated one costs less than a sync.
	f, err := openLocked(filepath.Join(dir, File), !h.simulated())
	if err != nil {
		return nil, err
	}
	size, err := scan(f.File, &h, each)
	if err == nil {
		err = f.Truncate(size)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	j := New[E](f, h)
	if size > 0 {
		j.header = nil
	}
	return j, nil
}

// Read passes each stored entry to each, as Open does. It locks and changes nothing, so a campaign
// may be under way. A folder without a journal has no entries.
func Read[E any](dir string, h Header, each func(*E) error) error { return read(dir, &h, each) }

// ReadAny is Read for the journal of any campaign, whichever build has written it.
func ReadAny[E any](dir string, each func(*E) error) error { return read(dir, nil, each) }

// read passes each entry of the journal in dir to each. The journal's header must match h, unless
// h is nil. A missing journal has no entries.
func read[E any](dir string, h *Header, each func(*E) error) error {
	f, err := os.Open(filepath.Join(dir, File))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("opening the campaign's journal: %w", err)
	}
	_, err = scan(f, h, each)
	return errors.Join(err, f.Close())
}

// scan checks the header unless h is nil, passes each entry on, and returns the size of the
// complete lines.
func scan[E any](f *os.File, h *Header, each func(*E) error) (size int64, err error) {
	lines := bufio.NewScanner(f)
	lines.Buffer(make([]byte, 1<<16), runfiles.MaxLine)
	lines.Split(completeLines)
	for n := 1; ; n++ {
		more := lines.Scan()
		line, err := lines.Bytes(), lines.Err()
		switch {
		case errors.Is(err, bufio.ErrTooLong):
			err = damaged(f.Name(), n, fmt.Errorf("the line is longer than %d MiB", runfiles.MaxLine>>20))
		case err != nil:
		case !more:
			return size, nil
		case n == 1 && h == nil:
		case n == 1:
			err = admit(f.Name(), line, *h)
		default:
			var e E
			if err = json.Unmarshal(line, &e); err == nil {
				err = each(&e)
			}
			err = damaged(f.Name(), n, err)
		}
		if err != nil {
			return 0, err
		}
		size += int64(len(line))
	}
}

// completeLines keeps each line's end, and leaves out a last line that has none.
func completeLines(data []byte, _ bool) (advance int, line []byte, err error) {
	if end := bytes.IndexByte(data, '\n') + 1; end > 0 {
		return end, data[:end], nil
	}
	return 0, nil, nil
}

func admit(path string, firstLine []byte, h Header) error {
	stored, err := readHeader(path, firstLine)
	if err != nil {
		return err
	}
	return stored.Admit(filepath.Dir(path), h)
}

// damaged is nil without a cause.
func damaged(path string, line int, cause error) error {
	if cause == nil {
		return nil
	}
	return &scenario.Error{
		Msg:  fmt.Sprintf("%s:%d: %v", path, line, cause),
		Hint: "the journal was edited or is damaged; restore it, or begin anew in another folder with --out DIR",
	}
}

// Add writes entries, with one sync at most. After an error, a file has none of them, and the
// same entries may be added again.
func (j *Journal[E]) Add(entries ...*E) error {
	var lines bytes.Buffer
	enc := json.NewEncoder(&lines)
	var err error
	if j.header != nil {
		err = enc.Encode(j.header)
	}
	for _, e := range entries {
		err = errors.Join(err, enc.Encode(e))
	}
	if err == nil {
		_, err = j.w.Write(lines.Bytes())
	}
	if err != nil {
		return fmt.Errorf("writing the campaign's journal: %w", err)
	}
	j.header = nil
	return nil
}

// Close closes the journal, and lets the next campaign open it.
func (j *Journal[E]) Close() error { return j.w.Close() }
