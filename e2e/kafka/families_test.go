package kafka_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
)

// Kafka fails some odd requests. It keeps the other rules of these families, whose features the
// profile's extras switch on.
func TestKafkaAcceptsAndDescribesTheChangesOfRequestFamilies(t *testing.T) {
	needJava(t)
	besideAnother(t)
	const trial = `name: trial
nodes: 1
search:
  families: true
  no_restarts: true
  steps: [family acls=1, family follower-reads=1, family hanging-transactions=1]
`
	file := filepath.Join(t.TempDir(), "trial.yaml")
	if err := os.WriteFile(file, []byte(trial), 0o644); err != nil {
		t.Fatal(err)
	}
	run := onRelease(t, *version, file)
	if code := run.end(t); code > 1 {
		t.Fatalf("exit code %d", code)
	}
	var described history.Run
	if err := json.Unmarshal([]byte(run.read("run.json")), &described); err != nil {
		t.Fatal(err)
	}
	for _, f := range described.Search.Findings {
		if !strings.HasPrefix(f.Signature, "unknown-error.odd-") && !strings.HasPrefix(f.Signature, "logged-bug.") {
			t.Errorf("%s: %s", f.Signature, f.Sentence)
		}
	}
	for _, tried := range described.Search.Extremes.Values {
		if tried.Outcome != history.ValueHeld && tried.Outcome != history.ValueViolated {
			t.Errorf("%+v", tried)
		}
	}
}
