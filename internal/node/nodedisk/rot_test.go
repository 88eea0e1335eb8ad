package nodedisk

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
)

// recordBatch has 70 bytes.
func recordBatch() []byte {
	b := bytes.Repeat([]byte{7}, 70)
	copy(b[8:], []byte{0, 0, 0, 58})
	b[16] = 2
	return b
}

func folderOf(t *testing.T, files fstest.MapFS) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestOneBitFlipsWhereTheServerMustNotice(t *testing.T) {
	files := fstest.MapFS{
		"a/1.log":    {Data: recordBatch()},
		"a/2.log":    {Data: slices.Concat(recordBatch(), recordBatch(), recordBatch()[:65])},
		"b/1.log":    {Data: append(bytes.Repeat([]byte("own format"), 7), make([]byte, 1000)...)},
		"c/1.log":    {},
		"raft/1.log": {Data: recordBatch()},
	}
	dir := folderOf(t, files)
	for checked, want := range map[bool][]string{true: {"a/2.log", "b/1.log"}, false: {"a/1.log", "a/2.log", "b/1.log"}} {
		var hit []string
		for seed := range uint64(100) {
			loss, err := Job{Dir: dir, Seed: seed, Rot: &Rot{Files: []string{"*/*.log"}, Spare: []string{"raft"}, Checked: checked}}.Do()
			x := loss.Flipped
			if err != nil || x.File == "b/1.log" && x.Byte >= 70 || checked && x.File == "a/2.log" && (x.Byte%70 < 17 || x.Byte >= 140) {
				t.Fatalf("%+v, %v", x, err)
			}
			hit = append(hit, x.File)
			got, _ := os.ReadFile(filepath.Join(dir, x.File))
			if got[x.Byte] ^= 1 << x.Bit; !bytes.Equal(got, files[x.File].Data) {
				t.Fatalf("%+v is not the only change", x)
			}
			if loss, err := (Job{Dir: dir, Restore: &x}).Do(); err != nil || !loss.Restored {
				t.Fatalf("restoring %+v: %+v, %v", x, loss, err)
			}
		}
		if slices.Sort(hit); !slices.Equal(slices.Compact(hit), want) {
			t.Errorf("checked %v: %q were hit, want %q", checked, hit, want)
		}
	}
}

func TestWhatTheServerHasRepairedIsNotRestored(t *testing.T) {
	for name, repair := range map[string]func(path string) error{
		"copied again": func(path string) error { return os.WriteFile(path, recordBatch(), 0o644) },
		"truncated":    func(path string) error { return os.Truncate(path, 0) },
		"removed":      os.Remove,
	} {
		dir := folderOf(t, fstest.MapFS{"1.log": {Data: recordBatch()}})
		loss, err := Job{Dir: dir, Rot: &Rot{Files: []string{"*"}}}.Do()
		if err != nil || repair(filepath.Join(dir, loss.Flipped.File)) != nil {
			t.Fatal(loss, err)
		}
		if loss, err := (Job{Dir: dir, Restore: &loss.Flipped}).Do(); err != nil || loss.Restored {
			t.Errorf("%s: %+v, %v", name, loss, err)
		}
	}
}

func TestNoBitFlipsOutsideTheFolder(t *testing.T) {
	dir, outside := t.TempDir(), folderOf(t, fstest.MapFS{"1.log": {Data: recordBatch()}})
	for link, to := range map[string]string{"a": outside, "1.log": filepath.Join(outside, "1.log")} {
		if err := os.Symlink(to, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	if loss, err := (Job{Dir: dir, Rot: &Rot{Files: []string{"*.log", "*/*.log"}}}).Do(); err != nil || loss.Flipped != (Flip{}) {
		t.Errorf("%+v, %v", loss, err)
	}
}
