package clients_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// These tests run Soak's workload clients, with both libraries.

const copyingScenario = `
name: copying
nodes: 1
election_interval: 1s
session_timeout: 3s
intervals: 15
steady: 0
topics: [{name: orders}]
workloads:
  produce: {rate: 10, producers: 1, batch: 1}
  clients: {change_every: 2s, modes: [%s]}
`

const standInProfile = `
name: stand-in
nodes: 1
ports: {client: 9092, inner: 9093, peer: 9094}
set: {soak: soak, standin: standin}
command:
  - sh
  - -c
  - >-
    {{.Set.standin}} -listen {{.Listen.client}} -broker {{.Listen.inner}} -shut librdkafka- -lose java-java-classic &
    exec {{.Set.soak}} broker --black-box --id 1 --data {{.Data}} --admin-listen "" --listen {{.Listen.inner}}
    --advertise {{.Clients}} --peer-listen {{.Listen.peer}} --peers 1={{.Peer.peer}}
log: [{is: started, match: 'started version'}]
`

// copyResult is a line of the table of libraries and modes in a verdict.
type copyResult struct{ Library, Mode, Outcome, Why string }

func buildInto(t *testing.T, dir, module, program string) string {
	t.Helper()
	binary := filepath.Join(dir, filepath.Base(program))
	if out, err := exec.Command("go", "build", "-C", module, "-o", binary, program).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", program, err, out)
	}
	return binary
}

func writeInto(t *testing.T, dir, name, text string) string {
	t.Helper()
	file := filepath.Join(dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// copyOn runs the workload in some modes, and returns the exit code and the table.
func copyOn(t *testing.T, dir, soak, modes string, server ...string) (int, []copyResult) {
	t.Helper()
	need(t, "java", "mvn")
	if _, err := findLibrdkafka(); err != nil {
		leaveWithoutLibrdkafka(t, err)
	}
	// The first run fetches the pinned Java client.
	if out, err := exec.Command(soak, "probe", "--release", javaRelease, "--driver", "process", "--check", "api-versions").CombinedOutput(); err != nil {
		t.Fatalf("fetching the Java client: %v\n%s", err, out)
	}
	scenario := writeInto(t, dir, "copying.yaml", fmt.Sprintf(copyingScenario, modes))
	cmd := exec.CommandContext(t.Context(), soak, append([]string{"run", scenario, "--driver", "process", "--out", dir}, server...)...)
	out, _ := cmd.CombinedOutput() // the exit code is returned
	text, err := os.ReadFile(filepath.Join(dir, "latest", "verdict.json"))
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var report struct {
		Verdicts []struct{ Clients []copyResult }
	}
	if err := json.Unmarshal(text, &report); err != nil {
		t.Fatal(err)
	}
	var results []copyResult
	for _, v := range report.Verdicts {
		results = append(results, v.Clients...)
	}
	t.Logf("%s", out)
	return cmd.ProcessState.ExitCode(), results
}

func TestEachLibraryCopiesInEachModeOnKafka(t *testing.T) {
	dir := t.TempDir()
	soak := buildInto(t, dir, "../..", "./cmd/soak")
	code, results := copyOn(t, dir, soak, "classic, kip-848, transactions, share, mixed", "--release", javaRelease)
	const groups = 2*4 + 1 // the libraries share the mixed one
	if code == 1 || len(results) != groups || slices.ContainsFunc(results, func(r copyResult) bool { return r.Outcome != "works" }) {
		t.Errorf("exit code %d, and %+v", code, results)
	}
}

func TestAServerThatHarmsOnlyOneLibraryIsFound(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	soak, standIn := buildInto(t, dir, "../..", "./cmd/soak"), buildInto(t, dir, ".", "./standin")
	profile := writeInto(t, dir, "stand-in.yaml", standInProfile)
	code, results := copyOn(t, dir, soak, "classic, transactions", "--profile", profile, "--set", "soak="+soak, "--set", "standin="+standIn)
	want := []copyResult{
		{"java", "classic", "fails", "was told that its copies were stored"},
		{"java", "transactions", "works", ""},
		{"librdkafka", "classic", "fails", "copied nothing in 2 fresh processes"},
		{"librdkafka", "transactions", "fails", "its last error: "},
	}
	for _, w := range want {
		isWanted := func(r copyResult) bool {
			return r.Library == w.Library && r.Mode == w.Mode && r.Outcome == w.Outcome && strings.Contains(r.Why, w.Why)
		}
		if code != 1 || !slices.ContainsFunc(results, isWanted) {
			t.Errorf("want %+v; exit code %d, and %+v", w, code, results)
		}
	}
}
