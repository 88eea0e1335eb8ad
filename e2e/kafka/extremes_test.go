package kafka_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Kafka refuses the first value and names a bound. The second one rightly stops all transactions.
func TestLawfulEffectsOfExtremeSettingsAreNoViolations(t *testing.T) {
	needJava(t)
	besideAnother(t)
	const trial = `name: trial
nodes: 1
profile_thresholds: {log.initial.task.delay.ms: 1000, log.cleaner.backoff.ms: 1000}
search: {extremes: true, steps: [broker background.threads=0, broker transaction.state.log.replication.factor=9]}
`
	file := filepath.Join(t.TempDir(), "trial.yaml")
	if err := os.WriteFile(file, []byte(trial), 0o644); err != nil {
		t.Fatal(err)
	}
	run := onRelease(t, *version, file)
	if code := run.end(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	for _, want := range []string{"broker background.threads=1", `"outcome": "without service"`} {
		if !strings.Contains(run.read("run.json"), want) {
			t.Errorf("run.json lacks %s", want)
		}
	}
}
