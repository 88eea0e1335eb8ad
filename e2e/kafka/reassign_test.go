package kafka_test

import (
	"strings"
	"testing"
)

// Three brokers have none to spare, so partitions shrink and grow. Both faults last until the kill
// has met a move, however slow the machine is.
func TestReplicasMoveWhileABrokerDies(t *testing.T) {
	besideAnother(t)
	run := onFreshNodes(t, `
name: moving
election_interval: 2s
intervals: 12
steady: 1
topics: [{name: orders, partitions: 6}]
workloads: {produce: {rate: 200, producers: 2, batch: 5, idempotent: true}, consume: {readers: 1}}
faults:
  - {kind: reassign, target: n1, at: 1, for: 12s, bytes_per_second: 1000, until: move_disturbed}
  - {kind: kill, target: n1, at: 3, overlap: true, until: move_disturbed}
`)
	run.holds(t)
	for file, want := range map[string]string{"events.jsonl": `"adding":[1]`, "faults.jsonl": "the throttle is lifted", "report.html": "adding n1"} {
		if !strings.Contains(run.read(file), want) {
			t.Errorf("%s does not say %s", file, want)
		}
	}
}
