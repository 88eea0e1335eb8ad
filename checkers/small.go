package checkers

import (
	"errors"
	"os"
	"path/filepath"

	"soak/checkers/internal/index"
	"soak/history"
)

// smallFolder is up to how many bytes of plain events and operations are judged in memory. That
// spares encoding them, and decoding them for each checker. They take about as much memory, or ten
// times as much if they are the packs of a long run that somebody has decompressed.
const smallFolder = 32 << 20

// inMemoryUpTo is lowered by this package's tests, so that their small folders are encoded.
var inMemoryUpTo int64 = smallFolder

// storageFor says where the records of a folder wait; nil if in memory.
func storageFor(dir string, limit int64) *index.Storage {
	// Compressed operations are packs, whose size says little.
	if info, err := os.Stat(filepath.Join(dir, history.HistoryFile)); err == nil && eventsFit(dir, limit-info.Size()) {
		return nil
	}
	return &index.Storage{Dirs: []string{dir, os.TempDir()}}
}

// eventsFit reports whether the events have at most so many bytes without compression.
func eventsFit(dir string, room int64) bool {
	if info, err := os.Stat(filepath.Join(dir, history.EventsFile)); err == nil {
		return info.Size() <= room
	}
	_, err := history.ReadLines(dir, history.EventsFile, func(line []byte) error {
		if room -= int64(len(line) + 1); room < 0 {
			return errors.New("too many events")
		}
		return nil
	})
	return err == nil && room >= 0
}
