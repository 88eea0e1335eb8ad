package runspec

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"soak/internal/testkit/longtest"
)

func TestBuildsThatDifferByOneDigitAreToldApart(t *testing.T) {
	longtest.Medium(t)
	dir := t.TempDir()
	build := func(digit, linkerFlags string) string {
		source, program := filepath.Join(dir, "main.go"), filepath.Join(t.TempDir(), "program")
		if err := os.WriteFile(source, []byte("package main\nfunc main() { println("+digit+") }\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w "+linkerFlags, "-o", program, source).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		file, err := os.Open(program)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		return buildOf(file)
	}
	for _, flags := range []string{"", "-buildid=", "-buildid=redacted"} {
		if first, again, other := build("1", flags), build("1", flags), build("2", flags); first != again || first == other {
			t.Errorf("with %q, a program is %q, then %q, and a changed one %q", flags, first, again, other)
		}
	}
}
