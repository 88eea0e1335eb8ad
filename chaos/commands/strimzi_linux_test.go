package commands

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// In Strimzi's pods, process 1 is an init and the JVM is its child. The manual's commands run here
// in a pid namespace of that layout, in which they can see no other process.
func TestTheManualsCommandsForStrimziSignalTheJVM(t *testing.T) {
	inPod := func(script string, args ...string) ([]byte, error) {
		isolated := []string{"--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", script}
		return exec.CommandContext(t.Context(), "unshare", append(isolated, args...)...).Output()
	}
	if _, err := inPod("true"); err != nil {
		t.Skipf("no pid namespace can be made here: %v", err)
	}
	page, err := os.ReadFile("../../docs/your-cluster.md")
	commands := regexp.MustCompile(`sh -c '(kill -(KILL|TERM) .*)'`).FindAllStringSubmatch(string(page), -1)
	if len(commands) != 2 {
		t.Fatalf("the manual has %d such commands (%v)", len(commands), err)
	}
	java := filepath.Join(t.TempDir(), "java")
	if err := os.Symlink("/bin/sh", java); err != nil {
		t.Fatal(err)
	}
	const pod = `"$0" -c 'sleep 30 & wait' >/dev/null 2>&1 & jvm=$!
		for i in $(seq 300); do grep -qx java /proc/$jvm/comm && break; sleep 0.1; done
		sh -c "$1"; wait $jvm; kill -l $?`
	for _, command := range commands {
		if out, err := inPod(pod, java, command[1]); strings.TrimSpace(string(out)) != command[2] {
			t.Errorf("%s: the JVM ended by %q (%v)", command[1], out, err)
		}
	}
}
