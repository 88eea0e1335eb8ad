package kafka_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Nodes of Kafka get another release under load, a controller of its own before them, and return.
func TestAnUpgradeOfKafkaAndBack(t *testing.T) {
	variantOf(t, "TestAnUpgradeOfKafkaInContainersAndBack")
	besideAnother(t)
	dir := folder(t)
	release(t, dir, "old", "4.2.0")
	release(t, dir, "new", "4.3.1")
	upgradedAndBack(t, dir, "4.2.0", "4.3.1", "--set home="+filepath.Join(dir, "old")+" --to home="+filepath.Join(dir, "new"),
		"--set", "home=old", "--to", "home=new")
}

// Containers do so on their volumes.
func TestAnUpgradeOfKafkaInContainersAndBack(t *testing.T) {
	besideAnother(t)
	to := "image=" + imageOf(t, "4.3.1")
	upgradedAndBack(t, folder(t), "3.9.2", "4.3.1", "--to "+to, "--image", imageOf(t, "3.9.2"), "--to", to)
}

// A gate file names both releases.
func TestAGateHasAnUpgradeOfKafkaAndBack(t *testing.T) {
	variantOf(t, "TestAnUpgradeOfKafkaInContainersAndBack")
	besideAnother(t)
	dir := folder(t)
	const file = "drivers: [process]\nretry_inconclusive: 1\nscenarios: [{scenario: upgrade, release: 3.9.2, to: 4.4.0, back: true}]\n"
	if err := os.WriteFile(filepath.Join(dir, "upgrade.yaml"), []byte(file), 0o644); err != nil {
		t.Fatal(err)
	}
	gate := soakIn(t, dir, "gate", "upgrade.yaml")
	if code := gate.end(t); code != 0 || !strings.Contains(gate.out.String(), "upgrade of kafka 3.9.2 to 4.4.0 and back") {
		t.Errorf("exit code %d", code)
	}
	log, err := os.ReadFile(filepath.Join(dir, "results", "latest", "logs", "n1.log"))
	if err != nil || !strings.Contains(string(log), "Kafka version: 3.9.2") || !strings.Contains(string(log), "Kafka version: 4.4.0") {
		t.Errorf("n1 did not start with both releases: %v", err)
	}
}

// upgradedAndBack has the flags bring nodes from an old release to a new one and back. The command
// that repeats the run must say so.
func upgradedAndBack(t *testing.T, dir, old, latest, repeat string, flags ...string) {
	t.Helper()
	run := fresh(t, dir, `
name: upgrade-and-back
controllers: 1
election_interval: 2s
intervals: 15
steady: 1
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 100, producers: 2, batch: 5}, consume: {readers: 1}}
faults: [{kind: upgrade, at: 2, for: 100ms, brief: true}]
`, append(flags, "--back")...)
	run.holds(t)
	for _, want := range []string{"upgrade 3", "downgrade 3", repeat} {
		if !strings.Contains(run.out.String(), want) {
			t.Errorf("the end does not say %s", want)
		}
	}
	logs, err := filepath.Glob(filepath.Join(dir, "results", "latest", "logs", "n*.log"))
	if err != nil || len(logs) != 4 {
		t.Fatalf("logs %v, error %v", logs, err)
	}
	for _, name := range logs {
		log, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		var started []string
		for line := range strings.Lines(string(log)) {
			if _, version, found := strings.Cut(line, "Kafka version: "); found {
				started = append(started, strings.Fields(version)[0])
			}
		}
		if got := fmt.Sprint(started); !strings.HasPrefix(got, "["+old) || !strings.Contains(got, latest) || !strings.HasSuffix(got, old+"]") {
			t.Errorf("%s started with %s", filepath.Base(name), got)
		}
	}
}
