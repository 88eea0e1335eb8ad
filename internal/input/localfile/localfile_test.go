package localfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestWhatAPathNames(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string][3]bool{
		file:           {true, true, false},
		dir:            {true, false, true},
		os.DevNull:     {true, false, false},
		file + "-gone": {false, false, false},
	} {
		if got := [3]bool{Exists(path), IsRegular(path), IsFolder(path)}; got != want {
			t.Errorf("%s exists, is regular, is a folder: %v, want %v", path, got, want)
		}
	}
}

func TestACopyHasTheContentAndOverwritesNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.WriteFile("from", []byte("text"), 0o600), os.Mkdir("below", 0o755), Copy("from", "below/to", 0o700))
	var content strings.Builder
	if err := errors.Join(err, Stream(&content, "below/to")); err != nil || content.String() != "text" {
		t.Fatalf("the copy has %q: %v", &content, err)
	}
	if err := LinkOrCopy("from", "below/to", 0o600); !errors.Is(err, fs.ErrExist) {
		t.Errorf("onto a file that is there: %v", err)
	}
	if n := BytesUnder("."); n != 8 {
		t.Errorf("two files of 4 bytes have %d", n)
	}
}
