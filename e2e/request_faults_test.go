package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

// requestFaults is a short scenario whose idempotent producers ask for ids only at its start.
func requestFaults(t *testing.T, faults string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "requests.yaml")
	text := "election_interval: 500ms\nsession_timeout: 1s\nintervals: 20\ntopics: [{name: orders, partitions: 4}]\n" +
		"workloads: {produce: {rate: 200, idempotent: true}, consume: {}}\nfaults:\n" + faults
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestLongFaultsOfRequestsOnEachDriver(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	eachDriver(t, func(t *testing.T, driver string) {
		r := soakUnlessStalled(t, "run", requestFaults(t, `  - {kind: request-late, request: Produce, by: 200ms, jitter: 1s, every: 200ms, at: 4}
  - {kind: request-drop, request: Produce, target: "leader(orders-0)", at: 8}
  - {kind: answer-drop, request: Produce, at: 12}
`), "--driver", driver, "--seed", "1", "--client-protocol", "3.5")
		faults := faultsOf(t, r.dir)
		if r.exit != 0 || r.outcomeOf("no-duplicates") != "holds" || len(faults) != 3 {
			r.fail(t, "the clean broker does not hold under three faults")
		}
		for _, f := range faults {
			if !f.Proven() || f.Healed == 0 || f.Error != "" || f.Evidence[len(f.Evidence)-1].Count < 2 {
				t.Errorf("%s: %+v", f.Words(), f)
			}
		}
	})
}

func TestLongAFaultOfRequestsThatNothingMeets(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	r := soak(t, "run", requestFaults(t, "  - {kind: request-drop, request: InitProducerId, at: 16}\n"), "--driver", "process", "--seed", "1")
	faults := faultsOf(t, r.dir)
	if r.report.Outcome != "inconclusive" || len(faults) != 1 || faults[0].Proven() || !strings.Contains(faults[0].Error, "no InitProducerId") {
		r.fail(t, "a fault that met no request")
	}
}
