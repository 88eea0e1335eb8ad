package owner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// prefixSuffix ends the name of the file, beside a run's note, that holds the prefix of its names.
const prefixSuffix = ".prefix"

// NotePrefix adds to the note of NoteTopic that the run's names begin with a prefix of the user's.
func NotePrefix(id, prefix string) error {
	path, err := notePath(id)
	if err == nil {
		err = os.WriteFile(path+prefixSuffix, []byte(prefix), 0o600)
	}
	if err != nil {
		return fmt.Errorf("noting the prefix of run %s: %w", id, err)
	}
	return nil
}

// Prefixes are those of the runs whose topics may still exist, sorted.
func Prefixes() (all []string) {
	dir, err := StateDir()
	if err != nil {
		return nil
	}
	dir = filepath.Join(dir, "topics")
	notes, _ := os.ReadDir(dir) // there is none before the first run
	for _, n := range notes {
		if filepath.Ext(n.Name()) != prefixSuffix {
			continue
		}
		if prefix, err := os.ReadFile(filepath.Join(dir, n.Name())); err == nil {
			all = append(all, string(prefix))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
