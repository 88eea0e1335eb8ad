package coverage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnotherJaCoCoIsRefused(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, jacocoRuntime), []byte("another jar"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := checkJaCoCo(dir); err == nil || !strings.Contains(err.Error(), jacocoDigests[jacocoRuntime]) {
		t.Errorf("the check says %v", err)
	}
}
