package nodedisk

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// journal keeps what is unsynced in a folder of its own, as a container's watch dies with its
// server. The file is one snapshot, and then the entries since. Removed files are kept beside it.
type journal struct {
	unsynced
	file    *os.File
	written int64 // bytes since the snapshot
}

const (
	journalFile = "journal.jsonl"
	// rewriteAfter is how far the file may outgrow what is unsynced.
	rewriteAfter = 4 << 20
)

// readJournal replays a journal. Without one, nothing is unsynced.
func readJournal(folder string) (*journal, error) {
	j := &journal{unsynced: unsynced{Files: map[fileID]*unsyncedFile{}, folder: folder}}
	f, err := os.Open(filepath.Join(folder, journalFile))
	if errors.Is(err, fs.ErrNotExist) {
		return j, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := json.NewDecoder(f)
	if err := lines.Decode(&j.unsynced); err != nil {
		return nil, fmt.Errorf("reading %s: %w", f.Name(), err)
	}
	for {
		var e journalEntry
		if lines.Decode(&e) != nil { // a kill may tear the last line, whose call then never happened
			return j, nil
		}
		j.apply(e)
	}
}

// add takes an entry. It must return before the entry's call goes on. The line comes first, as
// applying it may remove kept files that a journal without the line needs.
func (j *journal) add(e journalEntry) error {
	if j.file == nil || j.written > rewriteAfter+2*j.Bytes {
		if err := j.rewrite(); err != nil {
			return err
		}
	}
	line, _ := json.Marshal(e) // it has only texts and numbers
	j.written += int64(len(line)) + 1
	if _, err := j.file.Write(append(line, '\n')); err != nil {
		return err
	}
	j.apply(e)
	return nil
}

// rewrite replaces the file by a snapshot, in one step.
func (j *journal) rewrite() error {
	j.close()
	name := filepath.Join(j.folder, journalFile)
	f, err := os.Create(name + ".new")
	if err != nil {
		return err
	}
	j.file, j.written = f, 0
	if err := json.NewEncoder(f).Encode(&j.unsynced); err != nil {
		return err
	}
	return os.Rename(f.Name(), name)
}

func (j *journal) close() {
	if j.file != nil {
		j.file.Close()
	}
}

// clearJournal says that all is on the disk. It leaves the folder, which may be a volume.
func clearJournal(folder string) error {
	if folder == "" {
		return nil
	}
	names, err := os.ReadDir(folder)
	for _, name := range names {
		err = errors.Join(err, os.Remove(filepath.Join(folder, name.Name())))
	}
	return err
}
