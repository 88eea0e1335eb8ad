package gate

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/text/hinted"
)

func TestAGateWithAHugeFileIsRefusedBeforeUnpacking(t *testing.T) {
	for _, c := range []struct {
		name    string
		size    uint64
		problem string
	}{
		{"gates/g/gate.json", 1 << 30, "gates/g/gate.json has 1073741824 bytes"},
		{"gates/.imported/gate.json", 0, "no name of a gate's folder"},
	} {
		var b bytes.Buffer
		w := zip.NewWriter(&b)
		for _, h := range []*zip.FileHeader{{Name: "run" + runSuffix}, {Name: c.name, UncompressedSize64: c.size}} {
			if _, err := w.CreateRaw(h); err != nil {
				t.Fatal(err)
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		z, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
		if err != nil {
			t.Fatal(err)
		}
		parent := t.TempDir()
		if _, err := Import(parent, z, 32<<30); hinted.Hint(err) == "" || !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s: %v", c.name, err)
		}
		if left, _ := filepath.Glob(filepath.Join(parent, "*")); len(left) > 0 {
			t.Errorf("%s left %v", c.name, left)
		}
	}
}

func TestAHugeResultIsDamage(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, ResultFile)
	if os.WriteFile(file, nil, 0o644) != nil || os.Truncate(file, 1<<30) != nil {
		t.Fatal("no sparse file")
	}
	if _, err := Open(dir, dir); hinted.Hint(err) == "" || !strings.Contains(err.Error(), "at most 256 MiB") {
		t.Error(err)
	}
}
