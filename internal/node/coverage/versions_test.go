package coverage

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
	"soak/internal/text/hinted"
)

// This test's own program stands in for the server: it has the name of the function as a text.
func TestABuildOfGo122HasCountersWithoutTheFlag(t *testing.T) {
	if testing.CoverMode() != "" {
		t.Skip("this program has counters")
	}
	own, err := os.ReadFile(os.Args[0])
	must(t, err)
	padded := func(release string) []byte {
		return []byte(release + strings.Repeat(" ", len(runtime.Version())-len(release)))
	}
	older := bytes.ReplaceAll(own, []byte(runtime.Version()), padded("go1.22"))
	for name, c := range map[string]struct {
		code []byte
		has  bool
	}{
		"1.22 with counters": {older, true},
		"1.22 without":       {bytes.ReplaceAll(older, []byte(".initHook"), []byte(".anything")), false},
		"a newer release":    {own, false},
	} {
		program := filepath.Join(t.TempDir(), "server")
		must(t, os.WriteFile(program, c.code, 0o600))
		if got := hasGoCounters(program); got != c.has {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestToolsOfAnotherLLVMAreRefusedBeforeTheRun(t *testing.T) {
	longtest.Medium(t)
	if _, err := exec.LookPath(llvmProfdata()); err != nil || runtime.GOOS != "linux" {
		t.Skip("it needs llvm-profdata and ELF")
	}
	dir := t.TempDir()
	compile(t, dir, map[string]string{"server.c": "unsigned long __llvm_profile_raw_version = 999;\nint main() { return 0; }"},
		"clang", "-fprofile-instr-generate", "-fcoverage-mapping", "-o", "server", "server.c")
	_, err := inspect(t.Context(), []string{filepath.Join(dir, "server")}, silent)
	if !strings.Contains(hinted.Hint(err), "LLVM_PROFDATA") {
		t.Errorf("got %v", err)
	}
}
