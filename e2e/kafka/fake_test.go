package kafka_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kversion"
)

// A server whose brokers are 0, 1 and 2, and that lets nobody read followers. It knows no newer requests than Kafka 2.4.
func TestAServerThatIsNotKafka(t *testing.T) {
	t.Parallel()
	c, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.MaxVersions(kversion.V2_4_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	run := soakIn(t, t.TempDir(), "run", "--bootstrap", c.ListenAddrs()[0], "--records", "plain", "--rate", "200")
	run.await(t, "history.jsonl", `"produce":`, 1200)
	c.ShufflePartitionLeaders()
	run.await(t, "history.jsonl", `"produce":`, 2400)
	run.await(t, "faults.jsonl", `"leaders-moved"`, 1)
	if code := run.interrupt(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	if outcome, of := run.verdict(t); outcome != "holds" || of["acked-records"] != "holds" || of["record-order"] != "holds" || of["replica-agreement"] != "not-applicable" {
		t.Errorf("%s: %v", outcome, of)
	}
}

// A gate looks at a cluster that runs before its first run, and changes nothing there; then it
// loads and watches it.
func TestAGateOnAClusterThatRuns(t *testing.T) {
	t.Parallel()
	c, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.ClusterID("mine"))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"nodes.yaml": "kill: echo killed >>killed\nstart: \"\"\n",
		"wrong.yaml": fmt.Sprintf("scenarios:\n  - {bootstrap: %q, duration: 12s}\n  - {bootstrap: %[1]q, nodes: nodes.yaml, yes: other}\n", c.ListenAddrs()[0]),
		"watch.yaml": fmt.Sprintf("scenarios: [{bootstrap: %q, duration: 20s, rate: 200, minimums: {acked_records: 1001}}]\n", c.ListenAddrs()[0]),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := soakIn(t, dir, "gate", "wrong.yaml")
	if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), "error: wrong.yaml:3: cluster "+c.ListenAddrs()[0]+" by nodes.yaml: --yes other: the cluster's id is mine") {
		t.Errorf("exit code %d", code)
	}
	for _, name := range []string{"results", "killed"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("%s is there, although the gate was refused", name)
		}
	}
	run = soakIn(t, dir, "gate", "watch.yaml")
	run.await(t, "run.json", `"steady"`, 1)
	c.ShufflePartitionLeaders()
	run.await(t, "faults.jsonl", `"leaders-moved"`, 1)
	if code := run.end(t); code != 0 || !strings.Contains(run.out.String(), "PASSED  The only run held") {
		t.Errorf("exit code %d", code)
	}
}
