package meter

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestSegmentsAreNotCountedAndHolesTakeNoSpace(t *testing.T) {
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, "orders-0", name) }
	err := errors.Join(
		os.Mkdir(in(""), 0o755), os.WriteFile(in("checkpoint"), nil, 0o644),
		os.WriteFile(in("000.log"), nil, 0o644), os.Truncate(in("000.log"), 1<<30), os.Mkdir(in("7"), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	if entries, bytes := stored(dir); entries != 4 || bytes >= 1<<20 {
		t.Errorf("%d entries take %d bytes; want three folders and a file, in less than 1 MiB", entries, bytes)
	}
	if entries, bytes := stored(in("gone")); entries != 0 || bytes != 0 {
		t.Errorf("a folder that is not there has %d entries of %d bytes", entries, bytes)
	}
}
