package kafka_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

// topics lists the cluster's topics with the ends of their partitions.
func topics(t *testing.T, c *cluster.Cluster) string {
	t.Helper()
	client, err := c.Client("")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	ends.Each(func(o kadm.ListedOffset) { all = append(all, fmt.Sprintf("%s-%d:%d", o.Topic, o.Partition, o.Offset)) })
	slices.Sort(all)
	return strings.Join(all, " ")
}

func fill(t *testing.T, c *cluster.Cluster, topic string) {
	t.Helper()
	client, err := c.Client("", kgo.DefaultProduceTopic(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := client.ProduceSync(ctx, &kgo.Record{Value: []byte("mine")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// The owner restarts the brokers one after the other while soak watches, and ends the run with Ctrl-C.
func TestARollingRestartHolds(t *testing.T) {
	variantOf(t, "TestAUserWithTheLeastPermissions")
	besideAnother(t)
	often(t, cluster.Options{Topics: []cluster.Topic{{Name: "orders", Partitions: 3}}}, func(t *testing.T, c *cluster.Cluster) {
		fill(t, c, "orders")
		before := topics(t, c)
		run := soakIn(t, folder(t), "run", "--bootstrap", c.Addrs()[0], "--records", "plain", "--rate", "200")
		run.await(t, "run.json", `"steady"`, 1)
		run.await(t, "history.jsonl", `"produce":`, 2000) // twice what a run needs to hold
		for id := 1; id <= 3; id++ {
			if err := c.Restart(t.Context(), id); err != nil {
				t.Fatal(err)
			}
			run.await(t, "faults.jsonl", `"broker-away"`, id)
		}
		if code := run.interrupt(t); code != 0 {
			t.Errorf("exit code %d", code)
		}
		out := run.out.String()
		if !strings.Contains(out, "0 lost, 0 twice, 0 out of order") {
			t.Error("the end does not say that nothing was lost")
		}
		// On a busy machine brokers are slow as well, which counts.
		if !strings.Contains(run.read("faults.jsonl"), "no answer within") && !strings.Contains(out, "disturbed    3 times, one broker unavailable each time") {
			t.Error("the end does not say that three brokers were away")
		}
		if outcome, of := run.verdict(t); outcome != "holds" || of["acked-records"] != "holds" || of["replica-agreement"] != "holds" {
			t.Errorf("%s: %v", outcome, of)
		}
		if after := topics(t, c); after != before {
			t.Errorf("topics before: %s, after: %s", before, after)
		}
	})
}

// Two of three replicas die, the last one acknowledges alone, and then the others come back without it. This loses
// records where the cluster allows unclean elections and a minimum of one replica in sync.
func TestAcknowledgedRecordsThatKafkaLoses(t *testing.T) {
	variantOf(t, "TestSettingsThatLoseAcknowledgedRecords and TestFalsifiedAnswersDoNotHold")
	besideAnother(t)
	unclean := map[string]string{"unclean.leader.election.enable": "true", "min.insync.replicas": "1"}
	often(t, cluster.Options{Controllers: 1, Config: unclean}, func(t *testing.T, c *cluster.Cluster) {
		run := soakIn(t, folder(t), "run", "--bootstrap", c.Addrs()[0], "--records", "plain")
		run.await(t, "history.jsonl", `"produce":`, 300)
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		must(c.Kill(2))
		must(c.Kill(3))
		run.await(t, "events.jsonl", `"isr":[1],`, 6) // of all partitions
		run.awaitWrites(t, 100, 1)                    // broker 1 acknowledges alone
		must(c.Kill(1))
		must(c.StartNode(t.Context(), 2))
		must(c.StartNode(t.Context(), 3))
		run.awaitWrites(t, 100, 2, 3) // the new leaders take records
		must(c.StartNode(t.Context(), 1))
		run.await(t, "faults.jsonl", `"broker-away"`, 3)
		if code := run.interrupt(t); code != 1 {
			t.Errorf("exit code %d", code)
		}
		if outcome, of := run.verdict(t); outcome != "violated" || of["acked-records"] != "violated" {
			t.Errorf("%s: %v", outcome, of)
		}
	})
}

func TestNothingDisturbedIsInconclusive(t *testing.T) {
	variantOf(t, "TestCleaningUpAfterAKilledRun")
	besideAnother(t)
	c := start(t, cluster.Options{Brokers: 1})
	run := soakIn(t, t.TempDir(), "run", "--bootstrap", c.Addrs()[0], "--duration", "12s")
	if code := run.end(t); code != 3 || !strings.Contains(run.out.String(), "restart a broker while Soak watches") {
		t.Errorf("exit code %d", code)
	}
}
