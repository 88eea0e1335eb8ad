package kafka_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// dynamicQuorum writes the settings of a node with these roles, and returns their path.
func dynamicQuorum(t *testing.T, roles string, id int) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "server.properties")
	text := "process.roles=" + roles + "\nnode.id=" + strconv.Itoa(id) + "\ncontroller.quorum.bootstrap.servers=a:9093,b:9093,c:9093\n" +
		"min.insync.replicas=2\ndefault.replication.factor=3\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// lostVoterDisks needs the first voter again for a majority, after it has lost its disk.
const lostVoterDisks = `nodes: 3
own_layout: true
election_interval: 2s
intervals: 30
steady: 6
avoid_known_bugs: true
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 100, producers: 2, batch: 5, idempotent: true}}
faults:
  - {kind: disk-loss, target: n1, at: 6, for: 2s}
  - {kind: disk-loss, target: n2, at: 18, for: 2s}
`

func TestProductionDynamicQuorumsHold(t *testing.T) {
	needProduction(t)
	disks := filepath.Join(t.TempDir(), "disks.yaml")
	if err := os.WriteFile(disks, []byte(lostVoterDisks), 0o600); err != nil {
		t.Fatal(err)
	}
	for flags, roles := range map[string]string{
		"controllers --release " + *version:        "broker",
		"upgrade --release 3.9.2 --to " + *version: "broker,controller",
		disks + " --release " + *version:           "broker,controller",
	} {
		words := append(strings.Fields("run --driver process "+flags), "--config", dynamicQuorum(t, roles, 1))
		if roles == "broker" {
			words = append(words, "--config", dynamicQuorum(t, "controller", 2))
		}
		run := soakIn(t, folder(t), words...)
		run.ends(t, 0)
		if !strings.Contains(run.read("run.json"), `"kraft.version": "1"`) {
			t.Errorf("%s: the brokers have not reported kraft.version 1", flags)
		}
	}
}
