package kafka_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// A user with the permissions of docs/connecting.md, and no others, watches a restart over TLS. Its
// password stays out of the run folder.
func TestAUserWithTheLeastPermissions(t *testing.T) {
	const password = "open-sesame-4711"
	security := cluster.Security{TLS: true, SASL: true, Users: map[string]string{"soak": password, "topics": password, "inspector": password}}
	for _, operation := range []string{"Create", "Delete", "Describe", "Read", "Write"} {
		security.ACLs = append(security.ACLs, cluster.ACL{User: "soak", Operation: operation, Resource: "topic", Name: "soak-*"})
	}
	for _, operation := range []string{"Describe", "DescribeConfigs"} {
		security.ACLs = append(security.ACLs,
			cluster.ACL{User: "topics", Operation: operation, Resource: "topic", Name: "*"},
			cluster.ACL{User: "inspector", Operation: operation, Resource: "topic", Name: "*"},
			cluster.ACL{User: "inspector", Operation: operation, Resource: "cluster", Name: "kafka-cluster"})
	}
	c := start(t, cluster.Options{Security: security})
	t.Run("blind guards refuse", func(t *testing.T) { blindGuardsRefuse(t, c) })
	dir := t.TempDir()
	run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--command-config", c.ClientConfig("soak", "SCRAM-SHA-512", "JKS"), "--metadata", "--records", "plain")
	run.await(t, "history.jsonl", `"produce":`, 1000)
	if err := c.Restart(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	run.await(t, "faults.jsonl", `"broker-away"`, 1)
	if code := run.interrupt(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err == nil && strings.Contains(string(text), password) {
			t.Errorf("%s holds the password", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
	if strings.Contains(run.out.String()+run.err.String(), password) {
		t.Error("the password was printed")
	}
}

// Only a user who sees all topics and the quorum gets as far as the question for consent.
func blindGuardsRefuse(t *testing.T, c *cluster.Cluster) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nodes.yaml"), []byte("stop: echo kubectl delete pod b\nstart: ''\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, try := range []struct{ user, unguarded, want string }{
		{"soak", "", "allow Describe on all topics"},
		{"topics", "", "allow Describe on the cluster"},
		{"topics", "quorum", "warning: soak cannot see the controllers' quorum"},
		{"inspector", "", "deleting a pod erases"},
	} {
		run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--nodes", "nodes.yaml", "--unguarded="+try.unguarded,
			"--command-config", c.ClientConfig(try.user, "SCRAM-SHA-512", "JKS"))
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), try.want) {
			t.Errorf("%+v: exit code %d", try, code)
		}
	}
}
