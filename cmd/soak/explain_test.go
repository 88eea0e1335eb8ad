package main

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// soakIn runs soak in a folder and gives what it printed. A verdict is no error.
func soakIn(t *testing.T, dir string, args ...string) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "soak", args...)
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+dir, "LC_ALL=C")
	out, err := cmd.Output()
	if !slices.Contains([]int{0, 1, 3}, cmd.ProcessState.ExitCode()) {
		t.Fatalf("soak %v: %v\n%s", args, err, &stderr)
	}
	return string(out)
}

// The broker emits an event when an injected bug changes a decision. The explanation must find such
// a node without these events.
func TestExplainNamesTheFaultyNodeAndWhatItDid(t *testing.T) {
	longtest.Medium(t)
	scenario, err := filepath.Abs("testdata/explained.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ bug, did, step string }{
		{"cached-is-leader", "NODE ran a partition leader check", "NODE, raft follower .* checks the partition leaders"},
		{"startup-gate-has-leader", "NODE tried to propose", "NODE .* tries to propose"},
		{"elected-before-commit", `NODE claimed "elected"`, "NODE reports: .*elected"},
		{"acks-before-replication", `NODE acknowledged .* lost\n(.*\n)+cause .*partition of NODE`, "NODE acknowledges .* although its high watermark"},
		{"isr-shrink-before-commit", `NODE acknowledged .* lost\nwhen .*\nthen .*NODE truncated.*\n(.*\n)*background +When NODE .* no longer an in-sync replica`, "NODE acknowledges offsets"},
		{"pipelined-reorder", `.* after that to a later request .*\nwhen .* on NODE`, "NODE acknowledges offsets"},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			soakIn(t, dir, "run", scenario, "--driver", "sim", "--seed", "1", "--bug", c.bug, "-q")
			out := soakIn(t, dir, "explain", "latest")
			named, faulty := regexp.MustCompile(`(?m)^at fault +(n\d)$`).FindStringSubmatch(out), faultyNodes(t, dir)
			if named == nil || !faulty[named[1]] {
				t.Fatalf("the bug acted on %v:\n%s", faulty, out)
			}
			for _, want := range []string{`^first +` + c.did, `^ +[\d.]+ s \* .*` + c.step, `^What the nodes logged\n(.*\n)*.* s   NODE (INFO|WARN)`} {
				if !regexp.MustCompile("(?m)" + strings.ReplaceAll(want, "NODE", named[1])).MatchString(out) {
					t.Errorf("no %s in\n%s", want, out)
				}
			}
			if strings.Contains(out, c.bug) || strings.Contains(out, "bug") {
				t.Errorf("the bug is named:\n%s", out)
			}
		})
	}
}

// Nobody can say which of two nodes is wrong, but the steps must show where they differ.
func TestExplainShowsHowNodesDisagree(t *testing.T) {
	t.Parallel()
	scenario, err := filepath.Abs("testdata/explained.yaml")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	soakIn(t, dir, "run", scenario, "--driver", "sim", "--seed", "1", "--bug", "apply-uses-local-state", "-q")
	out := soakIn(t, dir, "explain", "latest")
	steps := regexp.MustCompile(`\* n\d applies .*; (replicas [^;]+);`).FindAllStringSubmatch(out, -1)
	if len(steps) != 2 || steps[0][1] == steps[1][1] {
		t.Errorf("the evidence shows no difference:\n%s", out)
	}
}

func faultyNodes(t *testing.T, dir string) map[string]bool {
	t.Helper()
	nodes := map[string]bool{}
	_, err := history.ReadFolder(filepath.Join(dir, "results", "latest"), history.Handler{Event: func(e *history.Event) error {
		if _, ok := e.Body.(*history.Bug); ok {
			nodes[fmt.Sprintf("n%d", e.Node)] = true
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return nodes
}
