package checkers

import (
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
	var size int64
	for _, name := range []string{history.EventsFile, history.HistoryFile} {
		info, err := os.Stat(filepath.Join(dir, name))
		if err == nil {
			size += info.Size()
		}
		if err != nil || size > limit { // the size of a compressed file says little
			return &index.Storage{Dirs: []string{dir, os.TempDir()}}
		}
	}
	return nil
}
