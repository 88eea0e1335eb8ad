package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
)

// A run of another server cannot be simulated: the reference broker would be judged for it.
func TestNoSimulationOfAnotherServer(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "20260314T150926Z-takeover-5eed0123")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	r := &history.Run{
		Format: history.PlainFormat, ID: "5eed012345678901", Scenario: "takeover", Driver: "process", Nodes: 3, Seed: 7,
		ScenarioYAML: "of no use to this reader", Command: []string{"soak", "run", "--profile", "kafka"},
		Server: &history.Server{Profile: "kafka", Set: map[string]string{"home": "/opt/kafka"}, Software: "Kafka", Version: "4.3.1"},
	}
	if err := history.WriteRun(dir, r); err != nil {
		t.Fatal(err)
	}
	var out, said bytes.Buffer
	code := Main([]string{"soak", "replay", dir}, &out, &said, noEnv)
	for _, want := range []string{"ran on Kafka 4.3.1", "soak run takeover --driver process --seed 7 --profile kafka --set home=/opt/kafka"} {
		if code != exitUsage || !strings.Contains(said.String(), want) {
			t.Errorf("exit code %d, %s lacks %s", code, &said, want)
		}
	}
}
