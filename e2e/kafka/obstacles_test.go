package kafka_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// safeBut writes safe settings, and further lines.
func safeBut(t *testing.T, lines ...string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "server.properties")
	text := "default.replication.factor=3\nmin.insync.replicas=2\n" + strings.Join(lines, "\n")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestObstaclesInAFileOfSettingsFailNoGate(t *testing.T) {
	variantOf(t, "TestSettingsThatLoseAcknowledgedRecords")
	dir := folder(t)
	release(t, dir, "kafka", cluster.DefaultVersion)
	gate := soakIn(t, dir, "gate", "--set", "home=kafka", "--config", safeBut(t, "delete.topic.enable=false", "max.connections.per.ip=10"))
	if code := gate.end(t); code != 0 || !strings.Contains(gate.out.String(), "PASSED") {
		t.Errorf("exit code %d", code)
	}
}

func TestObstacleOfAConnectionLimit(t *testing.T) {
	variantOf(t, "TestQuotasAreNamedAndAccuseNobody")
	for name, c := range map[string]struct {
		overrides string
		exit      int
		says      string
	}{
		"that is foreseen": {"", 2, "max.connections.per.ip is 30"},
		// Soak cannot know that the override is for another address, so it starts.
		"that is met": {"127.0.0.2:500", 3, "it limits connections"},
	} {
		t.Run(name, func(t *testing.T) {
			kafka := start(t, cluster.Options{Version: *version, Brokers: 1, Config: map[string]string{
				"max.connections.per.ip": "30", "max.connections.per.ip.overrides": c.overrides,
			}})
			run := soakIn(t, folder(t), "run", "groups", "--bootstrap", kafka.Addrs()[0], "--duration", "30s")
			if code := run.end(t); code != c.exit || !strings.Contains(run.out.String()+run.err.String(), c.says) {
				t.Errorf("exit code %d, want %d and the words %q", code, c.exit, c.says)
			}
			owner, err := kafka.Client("")
			if err != nil {
				t.Fatal(err)
			}
			defer owner.Close()
			nothingLeft(t, owner, "soak-")
		})
	}
}

func TestObstacleOfAFailedDisk(t *testing.T) {
	variantOf(t, "TestAUserWithTheLeastPermissions")
	disks := t.TempDir()
	good, bad := filepath.Join(disks, "good"), filepath.Join(disks, "bad")
	c := start(t, cluster.Options{Version: *version, NodeConfig: map[int]map[string]string{3: {"log.dirs": good + "," + bad}}})
	run := soakIn(t, folder(t), "run", "--bootstrap", c.Addrs()[0], "--records", "plain", "--duration", "50s")
	run.await(t, "history.jsonl", `"produce":`, 500)
	if err := os.Rename(bad, bad+".gone"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(bad, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	run.end(t)
	if outcome, of := run.verdict(t); outcome == "violated" || of["acked-records"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
	if want := "the disk " + bad + " of broker 3 has failed"; !strings.Contains(run.read("verdict.json"), want) {
		t.Errorf("the verdict does not say that %s", want)
	}
}
