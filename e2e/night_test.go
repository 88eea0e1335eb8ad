package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

// The second round gets nodes that have restarted, and a metadata log that the first has filled.
// make nights has the longer checks.
func TestLongASecondRoundIsJudgedOnTheSameNodes(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "two.yaml")
	if err := os.WriteFile(file, []byte(`
election_interval: 1s
session_timeout: 2s
duration: 1m
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 100, producers: 2, batch: 2, idempotent: true}, metadata: {rate: 4}}
mix: {period: 12s, most: 1, kinds: [kill]}
`), 0o600); err != nil {
		t.Fatal(err)
	}
	r := soak(t, "run", file, "--round", "30s", "--driver", "process", "--seed", nextSeed(t))
	starved := r.exit == 3 && (strings.Contains(r.stdout, "stall") || strings.Contains(r.stdout, "short of CPU"))
	if r.exit != 0 && !starved || strings.Count(r.stdout, `"type":"round"`) != 2 {
		r.fail(t, "two rounds hold")
	}
	for _, checker := range []string{"old-data", "acked-records", "metadata-agreement", "single-leader-proposing"} {
		if r.outcomeOf(checker) != "holds" {
			r.fail(t, checker+" holds")
		}
	}
}
