package kafka_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soakkafka/cluster"
)

func TestAClusterWithZooKeeper(t *testing.T) {
	if !*known {
		t.Skip("it is for -known")
	}
	c := start(t, cluster.Options{
		Version: "3.9.2", ZooKeeper: true, Config: map[string]string{"zookeeper.session.timeout.ms": "6000"},
		Topics: []cluster.Topic{{Name: "orders", Partitions: 3}},
	})
	client, err := c.Client("")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	t.Run("a replica in transit is no damage", func(t *testing.T) { replicaInTransit(t, c, client) })
	t.Run("a failover of the controller is no harm", func(t *testing.T) { controllerFailsOver(t, c, client) })
}

// Only the controller lists reassignments, whichever broker Soak was given.
func replicaInTransit(t *testing.T, c *cluster.Cluster, client *kgo.Client) {
	admin := kadm.NewClient(client)
	moveSlowly(t, client, "moving")
	defer admin.DeleteTopic(t.Context(), "moving")
	defer admin.AlterPartitionAssignments(t.Context(), kadm.AlterPartitionAssignmentsReq{"moving": {0: nil}})

	for _, addr := range c.Addrs() {
		run := soakIn(t, t.TempDir(), "inspect", "--bootstrap", addr, "--json")
		run.end(t)
		if out := withoutRules(t, run.out.Bytes()); strings.Contains(out, "under-replicated") || strings.Contains(out, "NOT_CONTROLLER") || !strings.Contains(out, "moving") {
			t.Errorf("by %s, the move is not understood", addr)
		}
	}
	run := soakIn(t, t.TempDir(), "run", "--bootstrap", c.Addrs()[0], "--like", "moving", "--duration", "2s")
	run.end(t)
	if !strings.Contains(run.err.String(), "like moving, with 1 replica") {
		t.Error("the start does not say that the run's topic has the one replica of the move's target")
	}
}

// moveSlowly creates a topic with one replica, and begins a move that its throttle lets take hours.
func moveSlowly(t *testing.T, client *kgo.Client, topic string) {
	t.Helper()
	ctx, admin, all, rate := t.Context(), kadm.NewClient(client), "*", "1000"
	if _, err := admin.CreateTopic(ctx, 1, 1, map[string]*string{
		"leader.replication.throttled.replicas": &all, "follower.replication.throttled.replicas": &all,
	}, topic); err != nil {
		t.Fatal(err)
	}
	noise := make([]byte, 500_000) // it does not compress
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	producer, err := kgo.NewClient(kgo.SeedBrokers(client.OptValue(kgo.SeedBrokers).([]string)...), kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	for range 40 {
		if err := producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: noise}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	throttle := []kadm.AlterConfig{{Name: "leader.replication.throttled.rate", Value: &rate}, {Name: "follower.replication.throttled.rate", Value: &rate}}
	if _, err := admin.AlterBrokerConfigs(ctx, throttle, 1, 2, 3); err != nil {
		t.Fatal(err)
	}
	replicas := func() []int32 {
		found, _ := admin.ListTopics(ctx, topic)
		return found[topic].Partitions[0].Replicas
	}
	to := replicas()[0]%3 + 1
	if _, err := admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{topic: {0: {to}}}); err != nil {
		t.Fatal(err)
	}
	if !within(time.Minute, func() bool { return slices.Contains(replicas(), to) }) {
		t.Fatal("the move does not begin")
	}
}

func controllerFailsOver(t *testing.T, c *cluster.Cluster, client *kgo.Client) {
	controller := func() int32 { // kadm would answer from its cache
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), client)
		if err != nil {
			t.Fatal(err)
		}
		return metadata.ControllerID
	}
	dir, before := folder(t), controller()
	run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--commands", pausing(t, c, dir, before), "--yes", c.ID(), "--records", "plain")
	run.await(t, "faults.jsonl", wholeAgain, 1)
	run.awaitWrites(t, 300, 1, 2, 3)
	if code := run.interrupt(t); code != 0 || strings.Contains(run.read("faults.jsonl"), "healed at once") {
		t.Errorf("exit code %d, faults:\n%s", code, run.read("faults.jsonl"))
	}
	if controller() == before {
		t.Errorf("broker %d is still the controller", before)
	}
}

// pausing writes a nodes file that lets Soak pause one broker, and nothing else.
func pausing(t *testing.T, c *cluster.Cluster, dir string, broker int32) string {
	t.Helper()
	all, err := c.Commands()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(all)
	if err != nil {
		t.Fatal(err)
	}
	nodes := fmt.Sprintf("brokers:\n  %d:\n", broker)
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "pause:") || strings.HasPrefix(line, "resume:") {
			nodes += "    " + line
		}
	}
	file := filepath.Join(dir, "nodes.yaml")
	if err := os.WriteFile(file, []byte(nodes), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}
