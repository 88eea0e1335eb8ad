package checkers

import (
	"os"
	"path/filepath"
	"testing"

	"soak/history"
)

func TestOnlyASmallPlainFolderIsJudgedInMemory(t *testing.T) {
	for _, c := range []struct {
		suffix   string
		size     int64 // of each file
		inMemory bool
	}{{"", smallFolder / 2, true}, {"", smallFolder/2 + 1, false}, {history.Compressed, 1, false}} {
		dir := t.TempDir()
		for _, name := range []string{history.EventsFile, history.HistoryFile} {
			path := filepath.Join(dir, name+c.suffix)
			if err := os.WriteFile(path, nil, 0o644); err != nil {
				t.Fatal(err)
			}
			if err := os.Truncate(path, c.size); err != nil {
				t.Fatal(err)
			}
		}
		if got := storageFor(dir, smallFolder) == nil; got != c.inMemory {
			t.Errorf("%+v: in memory is %v", c, got)
		}
	}
}

func TestCompressedEventsCountWithTheirPlainSize(t *testing.T) {
	dir := t.TempDir()
	rec, err := history.NewLeanRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	e := history.Event{Node: 1, Boot: 1, Seq: 1, Body: &history.Started{}}
	for range 1000 {
		rec.Event(e)
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	plain := int64(1000 * (len(history.AppendEvent(nil, &e)) + 1))
	if storageFor(dir, plain) != nil || storageFor(dir, plain-1) == nil {
		t.Errorf("the limit does not lie at the %d plain bytes", plain)
	}
}
