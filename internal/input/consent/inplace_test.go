package consent

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyAFolderThatWasBornAtItsTimeIsMadeInPlace(t *testing.T) {
	parent := t.TempDir()
	if _, known := birthOfOwn(parent); !known {
		t.Skip("this file system keeps no birth times")
	}
	for age, want := range map[time.Duration]bool{0: true, time.Hour: false, -time.Hour: false} {
		named := time.Now().Add(-age)
		dir := filepath.Join(parent, named.UTC().Format("20060102T150405Z")+"-full-01234567")
		must(t, os.Mkdir(dir, 0o755))
		if age != 0 { // as tar does
			must(t, os.Chtimes(dir, named, named))
		}
		if got := MadeInPlace(dir); got != want {
			t.Errorf("a folder that claims the age %v: %t", age, got)
		}
	}
}
