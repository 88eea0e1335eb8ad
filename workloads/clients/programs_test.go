package clients

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"soak/internal/testkit/longtest"
)

// silentLibrary stands in for confluent_kafka. A consumer prints its protocol, and never returns.
const silentLibrary = `
import sys, threading
def Producer(settings): pass
def Consumer(settings):
    sys.stdout.write(settings["client.id"] + " " + settings.get("group.protocol", "classic") + "\n")
    threading.Event().wait()
`

func TestAMixedGroupBeginsClassicAndGetsALateMemberOfKIP848(t *testing.T) {
	longtest.Medium(t)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "confluent_kafka.py"), []byte(silentLibrary), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHONPATH", dir)
	cmd := exec.CommandContext(t.Context(), "python3", "-u", "programs/copier.py", "", "in", "out", "", "1", "5000", "true", "true", "g:mixed:2")
	_, _ = cmd.StdinPipe() // the program runs while this is open; Start reports errors
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it

	var got []string
	for lines := bufio.NewScanner(stdout); len(got) < 3 && lines.Scan(); {
		got = append(got, lines.Text())
	}
	slices.Sort(got)
	if want := []string{"librdkafka-g-0 classic", "librdkafka-g-1 classic", "librdkafka-g-2 consumer"}; !slices.Equal(got, want) {
		t.Errorf("the members are %q", got)
	}
}
