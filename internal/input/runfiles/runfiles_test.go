package runfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"soak/internal/text/hinted"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// sparse makes a file of zeros that takes no space.
func sparse(t *testing.T, name string, size int64) {
	t.Helper()
	must(t, os.WriteFile(name, nil, 0o644), os.Truncate(name, size))
}

func TestOnlyRecordsAndLogsMayHaveAGibibyte(t *testing.T) {
	for _, name := range []string{"run.json", "profile.yaml", "Verdict.JSON", "tries/a/verdict.json", "gate.json", "sample-2", "report.html", "faults.jsonl.zst"} {
		if err := Check(name, 1<<30); hinted.Hint(err) == "" || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, name := range []string{"history.jsonl", "events.jsonl.zst", "logs/n1.log", "heap.hprof"} {
		must(t, Check(name, 1<<30))
	}
}

func TestReadEndsAtTheLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	sparse(t, "profile.yaml", 16*mib)
	if data, err := Read("profile.yaml"); err != nil || len(data) != 16*mib {
		t.Errorf("%d bytes, %v", len(data), err)
	}
	sparse(t, "profile.yaml", 16*mib+1)
	sparse(t, "unlisted", other+1)
	must(t, syscall.Mkfifo("verdict.json", 0o644))
	for name, want := range map[string]string{"profile.yaml": "at most 16 MiB", "unlisted": "at most 16 MiB", "verdict.json": "no regular file"} {
		if _, err := Read(name); hinted.Hint(err) == "" || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := Read("run.json"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

func TestWhatLiesInAnImportedFolderIsImported(t *testing.T) {
	root := t.TempDir()
	t.Chdir(root)
	must(t, os.MkdirAll("theirs/tries/a", 0o755), os.MkdirAll("theirs/tries/b", 0o755), os.Mkdir("mine", 0o755), MarkImported("theirs"),
		os.Symlink("theirs/tries/a", "latest"), os.Symlink("../mine", "theirs/out"), os.WriteFile(Mark, nil, 0o644))
	for dir, want := range map[string]bool{"theirs": true, "theirs/tries/a": true, "latest": true, "mine": false, "theirs/out": false, ".": false, "gone": false} {
		if Imported(dir) != want || Imported(filepath.Join(root, dir)) != want {
			t.Errorf("%s: want %v", dir, want)
		}
	}
	t.Chdir(filepath.Join(root, "latest"))
	if !Imported(".") || !Imported("../b") {
		t.Error("the working folder's link hides the mark")
	}
}
