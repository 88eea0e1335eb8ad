package docker

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestAnImagesTar(t *testing.T) {
	files := []imageFile{{name: "soak", content: []byte("program")}, {name: "data/", owner: 65532}}
	b, err := pack(files)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for r := tar.NewReader(bytes.NewReader(b)); ; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%s %v %d %q", h.Name, h.FileInfo().Mode(), h.Uid, content))
	}
	if want := []string{`soak -rwxr-xr-x 0 "program"`, `data/ drwxr-xr-x 65532 ""`}; !slices.Equal(got, want) {
		t.Errorf("packed %q, want %q", got, want)
	}
}

func TestAFileOfThisMachineIsPackedAsItsContent(t *testing.T) {
	source := filepath.Join(t.TempDir(), "soak")
	files := []imageFile{{name: "soak", source: source}}
	if _, err := pack(files); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("packing a file that is missing: %v", err)
	}
	if err := os.WriteFile(source, []byte("program"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := pack(files)
	want, _ := pack([]imageFile{{name: "soak", content: []byte("program")}})
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("the tars differ, and so would the names of the images; error: %v", err)
	}
}
