package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/node/nodedisk"
	"soak/internal/testkit/longtest"
)

// The faults meet the calls of a server that does not help them, also while it stops and starts.
func TestLongAProfilesCallsAreHit(t *testing.T) {
	longtest.Mark(t)
	if err := nodedisk.Watchable(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatal(err)
		}
		t.Skip(err)
	}
	t.Parallel()
	const brief = ", brief: true, for: 300ms"
	hits := []string{"before its rename of node.json", "its write of logs/", "after its write of logs/", "waits for 20ms"}
	scenario := diskScenario(t, 36,
		"kind: disk-crash, target: n1, call: rename, file: node.json, during: recovery"+brief,
		`kind: disk-full, target: n2, file: "logs/*/*.log"`+brief,
		`kind: power-loss, target: n3, call: write, file: "logs/*/*.log", side: after`+brief,
		"kind: slow-disk, target: n1, factor: 20"+brief)
	r := soakUnlessStalled(t, "run", scenario, "--profile", "black-box", "--driver", "process", "--seed", "3")
	faults := faultsOf(t, r.dir)
	if r.exit != 0 || len(faults) != len(hits) {
		r.fail(t, "the clean broker does not hold")
	}
	for i, f := range faults {
		if !f.Proven() || !slices.ContainsFunc(f.Evidence, func(e history.Evidence) bool { return strings.Contains(e.What, hits[i]) }) {
			t.Errorf("%s: no evidence says %q: %+v", f.Words(), hits[i], f.Evidence)
		}
	}
}
