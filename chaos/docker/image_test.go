package docker

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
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
