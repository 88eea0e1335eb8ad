package kafka_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// A user with the permissions of docs/your-cluster.md, and no others, watches a restart over TLS.
// Its password stays out of the run folder. Another one does so with groups and transactions.
func TestAUserWithTheLeastPermissions(t *testing.T) {
	besideAnother(t)
	const password = "open-sesame-4711"
	security := cluster.Security{TLS: true, SASL: true, Users: map[string]string{}}
	for _, user := range []string{"soak", "topics", "inspector", "groups", "reader", "finder"} {
		security.Users[user] = password
	}
	allow := func(users, operations, resource, name string) {
		for _, user := range strings.Fields(users) {
			for _, operation := range strings.Fields(operations) {
				security.ACLs = append(security.ACLs, cluster.ACL{User: user, Operation: operation, Resource: resource, Name: name})
			}
		}
	}
	allow("soak groups", "Create Delete Describe Read Write", "topic", "soak-*")
	allow("topics inspector", "Create", "topic", "soak-*")
	allow("groups", "DescribeConfigs", "topic", "soak-*")
	allow("groups", "Read Delete", "group", "soak-*")
	allow("groups", "Write", "transactional_id", "soak-*")
	allow("topics inspector reader finder", "Describe DescribeConfigs", "topic", "*")
	allow("inspector reader finder", "Describe DescribeConfigs", "cluster", "kafka-cluster")
	allow("reader finder", "Read", "topic", "*")
	allow("finder", "Describe", "transactional_id", "*")
	c := start(t, cluster.Options{Security: security, Topics: []cluster.Topic{{Name: "orders"}}})
	t.Run("blind guards refuse", func(t *testing.T) { blindGuardsRefuse(t, c) })
	owner, err := c.Client(cluster.Admin)
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	as := func(user string) []string {
		return []string{"--bootstrap", c.Addrs()[0], "--command-config", c.ClientConfig(user, "SCRAM-SHA-512", "JKS")}
	}
	t.Run("groups and transactions need more", func(t *testing.T) {
		run := runLoad(t, briskLoad, as("soak")...)
		const lacks = "Read on groups, Delete on groups, Write on transactional ids"
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), lacks) {
			t.Errorf("exit code %d", code)
		}
		if all := left(t, owner); len(all) != 1 {
			t.Errorf("a refused run has made topics: %q", all)
		}
	})
	groups := runLoad(t, briskLoad, as("groups")...)
	groups.await(t, "history.jsonl", `"produce":`, 1)
	untouched := neighbour(t, c)
	t.Run("a killed run is cleaned", func(t *testing.T) { killedRunIsCleaned(t, owner, groups, as("groups")) })

	dir := t.TempDir()
	run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--command-config", c.ClientConfig("soak", "SCRAM-SHA-512", "JKS"), "--metadata", "--records", "plain", "--rate", "200")
	run.await(t, "history.jsonl", `"produce":`, 2000)
	if err := c.Restart(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	run.await(t, "faults.jsonl", `"broker-away"`, 1)
	if code := run.interrupt(t); code != 0 {
		t.Errorf("exit code %d", code)
	}
	run.heldBy(t, "acked-records")
	if !strings.Contains(run.out.String(), "0 lost, 0 twice, 0 out of order") {
		t.Error("the end does not say that nothing was lost")
	}
	prefix := groups.prefix(t)
	if code := groups.interrupt(t); code != 0 || !strings.Contains(groups.err.String(), prefix+"kip-848") {
		t.Errorf("with groups and transactions: exit code %d", code)
	}
	nothingLeft(t, owner, prefix)
	untouched()
	t.Run("a hanging transaction is found", func(t *testing.T) { hangingIsFound(t, c) })

	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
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

// Only a user who may create the run's topic, and sees all topics and the quorum, gets as far as
// the question for consent.
func blindGuardsRefuse(t *testing.T, c *cluster.Cluster) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nodes.yaml"), []byte("stop: echo kubectl delete pod b\nstart: ''\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, try := range []struct{ user, unguarded, want string }{
		{"reader", "", "the cluster refused the run's topic"},
		{"soak", "", "allow Describe on all topics"},
		{"topics", "", "allow Describe on the cluster"},
		{"topics", "quorum", "warning: soak cannot see the controllers' quorum"},
		{"inspector", "", "deleting a pod erases"},
	} {
		run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--commands", "nodes.yaml", "--unguarded="+try.unguarded,
			"--keep-topic", // most of these users may not delete one
			"--command-config", c.ClientConfig(try.user, "SCRAM-SHA-512", "JKS"))
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), try.want) {
			t.Errorf("%+v: exit code %d", try, code)
		}
	}
}
