package results

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"soak/internal/input/runfiles"
	"soak/internal/text/hinted"
)

// announcing is an export that ends behind the header of its first file. So an import that reads
// the file's content fails with another error.
func announcing(t *testing.T, name string, inManifest, inHeader int64) []byte {
	t.Helper()
	head, err := json.Marshal(&Manifest{Format: 1, Folder: "run", Files: []ManifestItem{{Name: name, Size: inManifest}}})
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	err = errors.Join(err, w.WriteHeader(header(ManifestFile, int64(len(head)))))
	_, written := w.Write(head)
	z, made := zstd.NewWriter(nil)
	if err = errors.Join(err, written, made, w.WriteHeader(header("run/"+name, inHeader))); err != nil {
		t.Fatal(err)
	}
	return z.EncodeAll(b.Bytes(), nil)
}

func TestAHugeMemberIsRefusedBeforeUnpacking(t *testing.T) {
	for want, archive := range map[string][]byte{
		"verdict.json has 1073741824 bytes":         announcing(t, "verdict.json", 1<<30, 1<<30),
		"tries/a/run.json has 1073741824 bytes":     announcing(t, "tries/a/run.json", 1<<30, 1<<30),
		`"run/verdict.json", with 1073741824 bytes`: announcing(t, "verdict.json", 5, 1<<30),
		"only an import makes":                      announcing(t, runfiles.Mark, 0, 0),
		"history.jsonl ends after 0":                announcing(t, "history.jsonl", 1<<30, 1<<30), // it may be so large
	} {
		parent := t.TempDir()
		if _, _, err := Import(parent, bytes.NewReader(archive), 32<<30); hinted.Hint(err) == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
		if left, _ := os.ReadDir(parent); len(left) > 0 {
			t.Errorf("%s: it left %v", want, left)
		}
	}
}

func TestAnImportDoesNotMarkTheUsersLaterRuns(t *testing.T) {
	theirs := stored(t, t.TempDir(), "aabb000000000000", "quick", "holds", time.Now())
	for _, name := range []string{"campaign", "campaign-kafka", "gates"} {
		renamed := &Folder{path: filepath.Join(t.TempDir(), name)}
		var archive bytes.Buffer
		err := os.CopyFS(renamed.path, os.DirFS(theirs.path))
		if _, exported := Export(renamed, &archive); errors.Join(err, exported) != nil {
			t.Fatal(err, exported)
		}
		parent := t.TempDir()
		f, _, err := Import(parent, &archive, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		own := stored(t, filepath.Join(parent, name), "ccdd000000000000", "quick", "holds", time.Now())
		if !runfiles.Imported(f.path) || runfiles.Imported(own.path) {
			t.Errorf("%s was imported as %s", name, f.path)
		}
	}
}
