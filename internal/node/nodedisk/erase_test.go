package nodedisk

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, dir, name string, size int) {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, make([]byte, size), 0o644))
}

func TestEraseLeavesOnlyWhatIsToBeKeptAndFollowsNoLink(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	for _, name := range []string{"log/orders-0/0.log", "log/votes/0.log", "log/votes-0/0.log", "log/meta", "log/checkpoint"} {
		write(t, dir, name, 10)
	}
	write(t, outside, "precious", 10)
	must(t, os.Symlink(outside, filepath.Join(dir, "link")))
	must(t, os.Symlink(outside, filepath.Join(dir, "log/orders-0/link")))

	var out, errs bytes.Buffer
	code := Main(Job{Dir: dir, Erase: true, Keep: []string{"log/votes", "log/meta"}}.Args()[1:], nil, &out, &errs)
	var loss Loss
	if err := json.Unmarshal(out.Bytes(), &loss); code != 0 || err != nil || loss.Erased != (Erased{Files: 3, Bytes: 30}) {
		t.Errorf("exit code %d, %q, %q", code, &out, &errs)
	}
	var left []string
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, err error) error {
		left = append(left, name)
		return err
	}))
	if want := []string{".", "log", "log/meta", "log/votes", "log/votes/0.log"}; !slices.Equal(left, want) {
		t.Errorf("left are %q, want %q", left, want)
	}
	_, err := os.Stat(filepath.Join(outside, "precious"))
	must(t, err)
}

func TestNothingIsCutInAFolderThatNobodyWatched(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "orders-0/0.log", 10)
	if tails, err := CutTails(dir, []string{"*/*.log"}, nil, 1); err == nil || len(tails) > 0 {
		t.Errorf("%v, %v", tails, err)
	}
}

func FuzzMappedFiles(f *testing.F) {
	const maps = "1000-2000 rw-s 0 fe:00 1   /d/a b\n2000-3000 rw-p 0 00:00 0\n3000-4000 rw-s 0 fe:00 2   /d/c (deleted)\n4000-5000 rw-s 0 fe:00 3   /d/e\n"
	if got := mappedFiles(maps, 0x1fff, 0x4000); !slices.Equal(got, []string{"/d/a b"}) {
		f.Errorf("got %q", got)
	}
	f.Add(maps, uint64(0), uint64(0x5000))
	f.Fuzz(func(t *testing.T, maps string, from, to uint64) {
		for _, path := range mappedFiles(maps, from, to) {
			if !strings.HasPrefix(path, "/") || !strings.Contains(maps, path) {
				t.Errorf("%q is no path of the text", path)
			}
		}
	})
}
