package kafka_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soakkafka/cluster"
)

var known = flag.Bool("known", false, "find all known bugs of Kafka again, and hold with the releases that fixed them")

// Bugs that Kafka has fixed are found in the last release that had them, and the first one without
// holds under the same scenario. It runs alone: starvation would excuse the missing progress.
func TestFixedBugsOfKafka(t *testing.T) {
	for _, bug := range []struct {
		name, scenario, checker, last, fixed string
		still                                string // the checker that finds another bug in the fixed release
	}{
		{"KAFKA-14392", "frozen-leader", "progress", "3.3.1", "3.3.2", ""},
		{"KAFKA-14616", "recreated", "recovery", "3.6.2", "3.7.0", ""},
		{"KAFKA-14337", "recreated", "errors-quiet", "3.3.1", "3.3.2", "recovery"},
	} {
		t.Run(bug.name, func(t *testing.T) {
			if outcome, of := ofRelease(t, bug.last, bug.scenario); outcome != "violated" || of[bug.checker] != "violated" {
				t.Errorf("%s: %s %v", bug.last, outcome, of)
			}
			if !*known {
				return // the control is for -known
			}
			if outcome, of := ofRelease(t, bug.fixed, bug.scenario); of[bug.checker] != "holds" || outcome != "holds" && of[bug.still] != "violated" {
				t.Errorf("%s: %s %v", bug.fixed, outcome, of)
			}
		})
		if !*known {
			break // one shows in every run of the tests that such bugs are found
		}
	}
}

// The verdict names these bugs. The control of one without a fix is the newer transaction protocol.
func TestNamedBugsOfKafka(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	for _, bug := range []struct{ id, scenario, checker, release, control string }{
		{"KAFKA-16310", "max-timestamp", "keyed-logs", "3.7.2", "3.9.2"},
		{"late-copy", "late-copies", "responses", "3.9.2", "4.4.0"},
		{"KAFKA-19888", "clocks", "errors-quiet", "4.1.1", ""},
		{"clock-stall", "clock-stall", "progress", "4.4.0", ""},
		{"zombie-commit", "zombie-commit", "sequences", "3.9.2", "4.4.0"},
		{"half-rolled", "half-rolled", "no-crash", "4.4.0", ""},
	} {
		t.Run(bug.id, func(t *testing.T) {
			run := onRelease(t, bug.release, bug.scenario)
			run.end(t)
			if _, of := run.verdict(t); of[bug.checker] != "violated" || !strings.Contains(run.read("verdict.json"), `"known_flaw": "`+bug.id+`"`) {
				t.Errorf("%s: want %s violated, and the bug named: %v", bug.release, bug.checker, of)
			}
			if bug.control != "" {
				onRelease(t, bug.control, bug.scenario).heldBy(t, bug.checker)
			}
		})
	}
}

// This control need not hold, because a long step may meet the bug clock-stall.
func TestNamedBugsOfClocksAreFixed(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	run := onRelease(t, "4.1.2", "clocks")
	run.end(t)
	if !strings.Contains(run.read("faults.jsonl"), "its clock jumped") || strings.Contains(run.read("verdict.json"), `"unexpected-error"`) {
		t.Error("want confirmed steps of clocks, and no unexpected error")
	}
}

// ofRelease judges a release of Kafka by a built-in scenario.
func ofRelease(t *testing.T, version, scenario string) (string, map[string]string) {
	t.Helper()
	jars, err := cluster.Jars(t.Context(), version, t.Logf)
	if err != nil {
		t.Fatal(err)
	}
	dir := folder(t)
	if err := os.Symlink(jars, filepath.Join(dir, "libs")); err != nil {
		t.Fatal(err)
	}
	run := soakUnlessStarved(t, dir, "run", scenario, "--profile", "kafka", "--set", "home=.")
	run.end(t)
	return run.verdict(t)
}

// KAFKA-14392 shows in a cluster that runs already, too: writes must go on while its controller stands
// still.
func TestARunningClusterWhoseControllerFreezes(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	for version, want := range map[string]string{"3.3.1": "violated", "3.3.2": "holds"} {
		t.Run(version, func(t *testing.T) {
			c, err := cluster.Start(t.Context(), cluster.Options{Version: version, Logf: t.Logf, Topics: []cluster.Topic{{Name: "orders", Partitions: 3}}})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = c.Close() })
			dir := folder(t)
			run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--commands", pausing(t, c, dir, controller(t, c)), "--yes", c.ID(), "--duration", "70s")
			run.end(t)
			if outcome, of := run.verdict(t); outcome != want || of["progress"] != want {
				t.Errorf("%s %v", outcome, of)
			}
		})
	}
}

// controller is the node that leads the cluster's metadata log.
func controller(t *testing.T, c *cluster.Cluster) int32 {
	t.Helper()
	client, err := c.Client("")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	req := kmsg.NewPtrDescribeQuorumRequest()
	topic, partition := kmsg.NewDescribeQuorumRequestTopic(), kmsg.NewDescribeQuorumRequestTopicPartition()
	topic.Topic, topic.Partitions = "__cluster_metadata", append(topic.Partitions, partition)
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	return resp.Topics[0].Partitions[0].LeaderID
}

// The search gets no hint at these bugs.
func TestNamedBugsOfKafkaAreFoundBySearch(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	for _, bug := range []struct{ id, release string }{{"KAFKA-14337", "3.3.1"}, {"KAFKA-16310", "3.7.2"}, {"revived-configs", "4.4.0"}} {
		t.Run(bug.id, func(t *testing.T) {
			run := onRelease(t, bug.release, "search", "--duration", "2m", "--seed", "1")
			run.end(t)
			if _, of := run.verdict(t); of["sequences"] != "violated" || !strings.Contains(run.read("verdict.json"), `"known_flaw": "`+bug.id+`"`) {
				t.Errorf("%s: want sequences violated, and the bug named: %v", bug.release, of)
			}
		})
	}
}
