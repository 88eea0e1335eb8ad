package nodeprogram

import (
	"os"
	"testing"
)

func TestOutsideTheCloneItsSourceIsStillFound(t *testing.T) {
	clone, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if folder, found := sourceFolder(t.Context(), clone); !found || folder != clone {
		t.Errorf("found %q: %v", folder, found)
	}
	t.Setenv("PATH", "")
	if lacking("soak-for-macos", nil) == nil {
		t.Error("without Go, there is a program for containers")
	}
}
