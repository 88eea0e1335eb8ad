package runfiles

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"soak/history"
	"soak/internal/testkit/longtest"
)

func TestHistoryHasTheSameLimitForRunJSON(t *testing.T) {
	t.Chdir(t.TempDir())
	most, _ := limitOf(history.RunFile)
	sparse(t, history.RunFile, most+1)
	if _, err := history.ReadRun("."); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("at most %d MiB", most/mib)) {
		t.Error(err)
	}
}

func TestACompressedFileDoesNotUnpackWithoutEnd(t *testing.T) {
	longtest.Medium(t)
	t.Chdir(t.TempDir())
	z, err := zstd.NewWriter(nil)
	must(t, err)
	line := z.EncodeAll(append(bytes.Repeat([]byte{'x'}, 8*mib), '\n'), nil)
	faults, _ := limitOf(history.FaultsFile)
	for name, want := range map[string]string{history.FaultsFile: fmt.Sprintf("more than %d MiB", faults/mib), history.EventsFile: "holds more than"} {
		must(t, os.WriteFile(name+history.Compressed, bytes.Repeat(line, 512), 0o644))
		_, err := history.ReadLines(".", name, func([]byte) error { return nil })
		if _, is := errors.AsType[*history.DamageError](err); !is || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
