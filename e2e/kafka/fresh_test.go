package kafka_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// onFreshNodes has soak start nodes of Kafka itself, and break them as a scenario says.
func onFreshNodes(t *testing.T, scenario string, flags ...string) *soakRun {
	t.Helper()
	dir := folder(t)
	release(t, dir, "kafka", *version)
	return fresh(t, dir, scenario, append([]string{"--set", "home=kafka"}, flags...)...)
}

// release makes a folder look like an unpacked release of Kafka.
func release(t *testing.T, dir, name, version string) {
	t.Helper()
	jars, err := cluster.Jars(t.Context(), version, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	home := filepath.Join(dir, name)
	if err := os.Mkdir(home, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(jars, filepath.Join(home, "libs")); err != nil {
		t.Fatal(err)
	}
}

// fresh runs a scenario in a folder on nodes of Kafka from somewhere.
func fresh(t *testing.T, dir, scenario string, from ...string) *soakRun {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, "fresh.yaml"), []byte(scenario), 0o644); err != nil {
		t.Fatal(err)
	}
	return soakUnlessStarved(t, dir, append([]string{"run", "fresh.yaml", "--profile", "kafka"}, from...)...)
}

// holds waits for the end of a run in which clients must have lost nothing, and no node may have
// crashed.
func (r *soakRun) holds(t *testing.T) {
	t.Helper()
	if code := r.end(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if outcome, of := r.verdict(t); outcome != "holds" || of["acked-records"] != "holds" || of["replica-agreement"] != "holds" || of["no-crash"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
}

// aloneAtLast has two of three brokers die. The last one goes on alone and dies too, and the others
// come back first.
func aloneAtLast(topic string) string {
	return `
name: alone
controllers: 1
election_interval: 2s
intervals: 15
steady: 1
topics: [{name: orders, partitions: 6` + topic + `}]
workloads: {produce: {rate: 300, producers: 4, batch: 5}, consume: {readers: 2}}
faults:
  - {kind: kill, target: n2+n3, at: 3, until: last_replica_down}
  - {kind: kill, target: n1, at: 3, when: last_replica, until: stale_replica_first, overlap: true}
`
}

// A cluster that is configured well is blamed for nothing.
func TestAFreshClusterOfKafka(t *testing.T) {
	besideAnother(t)
	run := onFreshNodes(t, `
name: fresh
election_interval: 2s
intervals: 15
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 400, producers: 2, batch: 20}, consume: {readers: 1}, metadata: {rate: 5}}
faults:
  - {kind: kill, target: raft-leader, at: 3, for: 8s}
  - {kind: partition, target: raft-leader, at: 6}
  - {kind: pause, target: leader(orders-0), at: 9, for: 8s}
  - {kind: partition-one-way, target: follower, way: out, at: 12}
  - {kind: link-delay, target: raft-leader, by: 100ms, at: 14}
`)
	run.holds(t)
	run.prove(t)
	for _, want := range []string{"kill 1", "pause 1", "partition 1", "partition-one-way 1", "link-delay 1", "--profile kafka --set home=" + filepath.Join(run.dir, "kafka")} {
		if !strings.Contains(run.out.String(), want) {
			t.Errorf("the end does not say %s", want)
		}
	}
	if strings.Contains(run.err.String(), "left out") {
		t.Error("a fault was left out")
	}
}

// imageOf names a container image of a Kafka version. Without an engine the test is skipped, except
// in CI.
func imageOf(t *testing.T, version string) string {
	t.Helper()
	needDocker(t)
	image, err := cluster.Image(t.Context(), version, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// needDocker skips the test where no engine answers, but not in CI.
func needDocker(t *testing.T) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "docker", "version").CombinedOutput(); err != nil {
		if os.Getenv("CI") == "true" {
			t.Fatalf("no Docker engine answers: %v\n%s", err, out)
		}
		t.Skipf("no Docker engine answers: %v", err)
	}
}

// Containers have a network of their own, in which nodes can be cut off from each other.
func TestAFreshClusterOfKafkaInContainers(t *testing.T) {
	variantOf(t, "TestAFreshClusterOfKafka and TestAnUpgradeOfKafkaInContainersAndBack")
	besideAnother(t)
	run := fresh(t, folder(t), `
name: fresh
controllers: 1
election_interval: 2s
intervals: 15
steady: 2
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 400, producers: 2, batch: 20}, consume: {readers: 1}}
faults:
  - {kind: partition, target: "leader(orders-0)", at: 3, for: 8s}
  - {kind: stop, target: n2, at: 9, for: 4s}
`, "--image", imageOf(t, *version))
	run.holds(t)
	if !strings.Contains(run.out.String(), "2 injected, 2 confirmed: partition 1, stop 1") {
		t.Error("the end does not say that the network partition was confirmed")
	}
	faults := run.read("faults.jsonl")
	for _, want := range []string{`packets dropped n`, `exit code 143`, "the rules in the namespace of n"} {
		if !strings.Contains(faults, want) {
			t.Errorf("no fault has the evidence %q", want)
		}
	}
}

// Where the topic allows unclean elections, brokers lead without the records of the one that was
// alone.
func TestAcknowledgedRecordsThatAFreshClusterLoses(t *testing.T) {
	variantOf(t, "TestSettingsThatLoseAcknowledgedRecords")
	besideAnother(t)
	run := onFreshNodes(t, aloneAtLast(`, min_insync_replicas: 1, configs: {unclean.leader.election.enable: "true"}`))
	run.end(t)
	if outcome, of := run.verdict(t); outcome != "violated" || of["acked-records"] != "violated" || of["epoch-monotonic"] != "holds" {
		t.Errorf("%s: %v", outcome, of)
	}
}

// The same faults, and topics as the user's own settings make them.
func TestSettingsThatLoseAcknowledgedRecords(t *testing.T) {
	besideAnother(t)
	const common = "node.id=7\nlisteners=SSL://:9092\nssl.keystore.password=hunter2\ndefault.replication.factor=5\n"
	for name, c := range map[string]struct{ settings, want string }{
		"that allow unclean elections": {unsafeSettings + timeouts(9), "violated"},
		"that do not":                  {"", "holds"},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "server.properties")
			if err := os.WriteFile(file, []byte(common+c.settings), 0o644); err != nil {
				t.Fatal(err)
			}
			run := onFreshNodes(t, aloneAtLast(""), "--config", file)
			run.end(t)
			// Both files have min.insync.replicas=1, if only as the default.
			if outcome, of := run.verdict(t); outcome != "violated" || of["acked-records"] != c.want || of["epoch-monotonic"] != "holds" {
				t.Errorf("%s: %v", outcome, of)
			}
			for _, want := range []string{"default.replication.factor 5 to 3", "addresses (listeners)", "min.insync.replicas=1"} {
				if !strings.Contains(run.err.String(), want) {
					t.Errorf("the start does not say %s", want)
				}
			}
			if !strings.Contains(run.out.String(), "Kafka "+*version) || !strings.Contains(run.out.String(), " of server.properties") {
				t.Error("the end names neither the server nor its settings")
			}
			if all := run.read("run.json") + run.read("server.properties") + run.read("report.html") + run.read("logs/n1.log"); strings.Contains(all, "hunter2") {
				t.Error("a secret is in the run folder")
			}
		})
	}
}

func TestASettingThatKafkaRefuses(t *testing.T) {
	besideAnother(t)
	file := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(file, []byte("num.io.threads=0\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	run := onFreshNodes(t, "name: refused\ntopics: [{name: orders}]", "--config", file)
	if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), "error: the server refuses its settings: Invalid value 0 for configuration num.io.threads") {
		t.Errorf("exit code %d", code)
	}
}
