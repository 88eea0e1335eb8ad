package kafka_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"soakkafka/cluster"
)

const shareLoad = "{produce: {rate: 10}, share: {transactions: true}}"

// A server without share groups is refused before anything is made there.
func TestAServerWithoutShareGroups(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		want    string
		options []kfake.Opt
	}{
		{"has no share groups", []kfake.Opt{kfake.MaxVersions(kversion.V3_9_0())}},
		{"has share groups switched off", nil},
	} {
		server, err := kfake.NewCluster(c.options...)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		owner, err := kgo.NewClient(kgo.SeedBrokers(server.ListenAddrs()...))
		if err != nil {
			t.Fatal(err)
		}
		defer owner.Close()
		server.ControlKey(int16(kmsg.ShareGroupHeartbeat), func(req kmsg.Request) (kmsg.Response, error, bool) {
			server.KeepControl()
			resp := req.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse)
			resp.ErrorCode = kerr.UnsupportedVersion.Code
			return resp, nil, true
		})
		run := runLoad(t, shareLoad, "--bootstrap", server.ListenAddrs()[0])
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), c.want) {
			t.Errorf("exit code %d, want 2 and %q", code, c.want)
		}
		if all := left(t, owner); len(all) > 0 {
			t.Errorf("a refused run has made topics: %q", all)
		}
	}
}

// With the permissions of docs/your-cluster.md and Kafka's default locks and sessions, the scenario
// holds while its share coordinator restarts. Nothing stays of it, nor of a run that is killed.
func TestShareGroupsOnARunningCluster(t *testing.T) {
	if !*features {
		t.Skip("it is for -features")
	}
	t.Run("attached", sharesAttached)
}

func sharesAttached(t *testing.T) {
	security := cluster.Security{SASL: true, Users: map[string]string{"shares": "secret", "groups": "secret"}}
	allow := func(users, operations, resource, name string) {
		for user := range strings.FieldsSeq(users) {
			for operation := range strings.FieldsSeq(operations) {
				security.ACLs = append(security.ACLs, cluster.ACL{User: user, Operation: operation, Resource: resource, Name: name})
			}
		}
	}
	allow("shares groups", "Create Delete Describe Read Write DescribeConfigs", "topic", "soak-*")
	allow("shares groups", "Read Delete", "group", "soak-*")
	allow("shares groups", "Write", "transactional_id", "soak-*")
	allow("shares", "Alter", "topic", "soak-*")
	allow("shares", "DescribeConfigs AlterConfigs", "group", "soak-*")
	allow("shares", "Describe", "topic", "__share_group_state")
	c := start(t, cluster.Options{Version: "4.4.0", Security: security, Config: map[string]string{"share.coordinator.state.topic.num.partitions": "5"}})
	owner, err := c.Client(cluster.Admin)
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	as := func(user string) []string {
		return []string{"--bootstrap", c.Addrs()[0], "--command-config", c.ClientConfig(user, "PLAIN", "")}
	}
	gone := func(prefix string) {
		t.Helper()
		nothingLeft(t, owner, prefix)
		if !within(30*time.Second, func() bool { return groupSettings(t, owner, prefix+"shares") == 0 }) {
			t.Error("the group's settings are left")
		}
	}

	refused := runLoad(t, shareLoad, as("groups")...)
	if code := refused.end(t); code != 2 || !strings.Contains(refused.err.String(), "lacks: DescribeConfigs on groups, AlterConfigs on groups, Alter on topics") {
		t.Errorf("without the permissions: exit code %d", code)
	}

	run := soakIn(t, folder(t), append([]string{"run", "share-groups", "--records", "plain"}, as("shares")...)...)
	prefix := run.prefix(t)
	run.await(t, "history.jsonl", `"step":"added"`, 1)
	node := shareCoordinator(t, owner, prefix+"shares")
	for line := range strings.Lines(run.read("history.jsonl")) {
		if strings.Contains(line, `"step":"located"`) && !strings.Contains(line, fmt.Sprintf(`"node":%d,`, node)) {
			t.Fatalf("Kafka names n%d as the share coordinator, and the run has %s", node, line)
		}
	}
	if err := c.Stop(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	run.await(t, "history.jsonl", `"step":"located"`, strings.Count(run.read("history.jsonl"), `"step":"located"`)+3)
	if err := c.StartNode(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	run.await(t, "faults.jsonl", `"broker-away"`, 1)
	run.await(t, "history.jsonl", `"produce":`, 400) // of 5 records: twice what a run needs to hold
	run.interrupt(t)
	run.heldBy(t, "share-delivery", "share-acks", "share-locks", "share-isolation")
	gone(prefix)

	dead := runLoad(t, shareLoad, as("shares")...)
	prefix = dead.prefix(t)
	dead.await(t, "history.jsonl", `"share-ack"`, 10)
	if err := dead.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	dead.end(t)
	if n := groupSettings(t, owner, prefix+"shares"); n != 3 {
		t.Errorf("the killed run's group has %d settings", n)
	}
	if clean := soakIn(t, dead.dir, append([]string{"clean"}, as("shares")...)...); clean.end(t) != 0 || !strings.Contains(clean.out.String(), "removed group "+prefix) {
		t.Error("soak clean has not removed the group")
	}
	gone(prefix)
}

// shareCoordinator asks as a broker does, about the first partition of the group's own topic.
func shareCoordinator(t *testing.T, client *kgo.Client, name string) int {
	topics, err := kadm.NewClient(client).ListTopics(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	id := topics[name].ID
	req := &kmsg.FindCoordinatorRequest{CoordinatorType: 2, CoordinatorKeys: []string{name + ":" + base64.RawURLEncoding.EncodeToString(id[:]) + ":0"}}
	resp, err := req.RequestWith(t.Context(), client.SeedBrokers()[0])
	if err != nil || resp.Coordinators[0].ErrorCode != 0 {
		t.Fatal(resp, err)
	}
	return int(resp.Coordinators[0].NodeID)
}

// groupSettings counts those that a group has of its own.
func groupSettings(t *testing.T, client *kgo.Client, group string) (n int) {
	req := &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group}}}
	resp, err := req.RequestWith(t.Context(), client)
	if err != nil || resp.Resources[0].ErrorCode != 0 {
		t.Fatal(resp, err)
	}
	for _, s := range resp.Resources[0].Configs {
		if s.Source == kmsg.ConfigSourceGroupConfig {
			n++
		}
	}
	return n
}
