package results

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// copyLatest replaces the link by a copy of its run, as a CI artifact does.
func copyLatest(t *testing.T, parent string, of *Folder) string {
	t.Helper()
	link := filepath.Join(parent, Latest)
	if err := os.Remove(link); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(link, os.DirFS(of.Path())); err != nil {
		t.Fatal(err)
	}
	return link
}

func TestACopyOfLatestIsItsRunAndThenALinkAgain(t *testing.T) {
	parent := t.TempDir()
	stored(t, parent, "aaaaaaaaaaaaaaaa", "quick", "holds", noon)
	copied := stored(t, parent, "bbbbbbbbbbbbbbbb", "quick", "holds", noon)
	link := copyLatest(t, parent, copied)
	for _, ref := range []string{Latest, link} {
		if f, err := Open(parent, ref); err != nil || f.RealName() != copied.Name() {
			t.Errorf("%s is %v, %v", ref, f, err)
		}
	}
	if set, err := OpenSet(parent, link+","+copied.Path()); err != nil || len(set) != 1 {
		t.Errorf("a run and its copy are %d runs, %v", len(set), err)
	}
	next := stored(t, parent, "cccccccccccccccc", "quick", "holds", noon.Add(time.Hour))
	if target, err := os.Readlink(link); target != next.Name() {
		t.Errorf("latest points at %q, %v", target, err)
	}
	if entries, _ := os.ReadDir(parent); len(entries) != 4 {
		t.Errorf("the copy was left: %v", entries)
	}
}

func TestACopyOfLatestGoesWithItsRun(t *testing.T) {
	parent := t.TempDir()
	only := stored(t, parent, "aaaaaaaaaaaaaaaa", "quick", "holds", noon)
	copyLatest(t, parent, only)
	if err := Remove(only); err != nil {
		t.Fatal(err)
	}
	if entries, _ := os.ReadDir(parent); len(entries) != 0 {
		t.Errorf("this was left: %v", entries)
	}
}

func TestTheOnlyCopyOfARunMakesWayAndStays(t *testing.T) {
	parent := t.TempDir()
	gone := stored(t, parent, "aaaaaaaaaaaaaaaa", "quick", "violated", noon)
	link := copyLatest(t, parent, gone)
	if err := os.RemoveAll(gone.Path()); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(parent, Latest); err != nil {
		t.Errorf("the copy does not open: %v", err)
	}
	next := stored(t, parent, "bbbbbbbbbbbbbbbb", "quick", "holds", noon.Add(time.Hour))
	if target, err := os.Readlink(link); target != next.Name() {
		t.Errorf("latest points at %q, %v", target, err)
	}
	kept, _ := filepath.Glob(filepath.Join(parent, ".latest-*", VerdictFile))
	if runs, _ := Folders(parent); len(kept) != 1 || len(runs) != 1 {
		t.Errorf("kept %v beside %d runs", kept, len(runs))
	}
}

func TestWithoutItsLinkLatestIsTheNewestRun(t *testing.T) {
	parent := t.TempDir()
	stored(t, parent, "aaaaaaaaaaaaaaaa", "quick", "holds", noon)
	newest := stored(t, parent, "bbbbbbbbbbbbbbbb", "quick", "holds", noon.Add(time.Hour))
	if err := os.Remove(filepath.Join(parent, Latest)); err != nil {
		t.Fatal(err)
	}
	if f, err := Open(parent, Latest); err != nil || f.Name() != newest.Name() {
		t.Errorf("latest is %v, %v", f, err)
	}
}

func TestACopyOfLatestStaysIfItHasMoreThanItsRun(t *testing.T) {
	for _, name := range []string{"notes.txt", VerdictFile} {
		parent := t.TempDir()
		link := copyLatest(t, parent, stored(t, parent, "aaaaaaaaaaaaaaaa", "quick", "holds", noon))
		if err := os.WriteFile(filepath.Join(link, name), []byte("mine"), 0o600); err != nil {
			t.Fatal(err)
		}
		next := stored(t, parent, "bbbbbbbbbbbbbbbb", "quick", "holds", noon.Add(time.Hour))
		kept, _ := filepath.Glob(filepath.Join(parent, ".latest-*", name))
		if target, _ := os.Readlink(link); len(kept) != 1 || target != next.Name() {
			t.Errorf("%s: kept %v, and latest points at %q", name, kept, target)
		}
	}
}
