package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

func TestLongARunFollowsItsSurvey(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	folder := runOn(t, `
election_interval: 1s
session_timeout: 3s
duration: 2s
intervals: 0
steady: 0
client: kafka-go
topics: [{name: events, retention: 5s, segment_bytes: 1048576}]
workloads: {produce: {rate: 50, idempotent: false}}
`, quirkyProfile, "--driver", "process", "--set", "session=3s", "--set", "quirks=no-segment-bytes,no-version-zero").folder(t)
	for name, want := range map[string]string{
		"survey.json": `"segment.bytes=1048576": "INVALID_CONFIG"`, "run.json": "the test topics have no retention", "history.jsonl": `"produce":`,
	} {
		text, err := os.ReadFile(filepath.Join(folder, name))
		if err != nil || !strings.Contains(string(text), want) || name == "history.jsonl" && strings.Contains(string(text), "kafka-go") {
			t.Errorf("%s lacks %s, or kafka-go has written: %v", name, want, err)
		}
	}
}
