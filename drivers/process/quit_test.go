package process

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

func TestOnlyGoAndJavaGetSIGQUIT(t *testing.T) {
	if !dumpsThreads(os.Args[0]) || !dumpsThreads("/jdk/bin/java") {
		t.Error("a program in Go or Java gets none")
	}
	other := exec.CommandContext(t.Context(), "sleep", "60")
	other.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	if err := quit(other); !errors.Is(err, errNoThreadDump) {
		t.Errorf("sleep: %v", err)
	}
	_ = other.Process.Kill() // the test is over
	_ = other.Wait()
}
