package cluster_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soakkafka/cluster"
)

var variants = flag.Bool("variants", false, "also run the tests that repeat what others show")

// needJava skips a test where Kafka cannot run. Only CI must have what it needs.
func needJava(t *testing.T) {
	t.Helper()
	for _, program := range []string{"java", "mvn"} {
		if _, err := exec.LookPath(program); err != nil && os.Getenv("CI") != "true" {
			t.Skipf("Apache Kafka needs Java and Maven: %v", err)
		}
	}
}

// start gives a cluster that ends with the test.
func start(t *testing.T, options cluster.Options) *cluster.Cluster {
	t.Helper()
	needJava(t)
	options.Logf = t.Logf
	c, err := cluster.Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

func client(t *testing.T, c *cluster.Cluster, user string, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := c.Client(user, options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func write(t *testing.T, client *kgo.Client, topic string, from, to int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var records []*kgo.Record
	for i := from; i < to; i++ {
		records = append(records, &kgo.Record{Topic: topic, Value: fmt.Append(nil, i)})
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatalf("writing records %d to %d: %v", from, to-1, err)
	}
}

// read returns how often each value came, once want records have come.
func read(t *testing.T, client *kgo.Client, want int) map[string]int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	seen := map[string]int{}
	for n := 0; n < want; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("reading, after %d of %d records: %v", n, want, err)
		}
		fetches.EachRecord(func(r *kgo.Record) { seen[string(r.Value)]++; n++ })
	}
	return seen
}

// A killed broker comes back with the same address and data, and what was written meanwhile is there as well.
func TestAClusterOutlivesItsBrokers(t *testing.T) {
	if !*variants {
		t.Skip("make variants runs it; it repeats TestAUserWithTheLeastPermissions")
	}
	t.Parallel()
	for name, options := range map[string]cluster.Options{
		"combined nodes":               {},
		"3.9, controller of their own": {Version: "3.9.2", Controllers: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			options.Topics = []cluster.Topic{{Name: "orders", Partitions: 6}}
			outlive(t, start(t, options))
		})
	}
}

func outlive(t *testing.T, c *cluster.Cluster) {
	addrs := c.Addrs()
	writer := client(t, c, cluster.Admin)
	write(t, writer, "orders", 0, 100)
	if err := c.Kill(1); err != nil {
		t.Fatal(err)
	}
	if err := c.Kill(1); err == nil {
		t.Error("a dead node was killed again without an error")
	}
	write(t, writer, "orders", 100, 200)
	if err := c.StartNode(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	if err := c.Restart(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(c.Addrs(), addrs) {
		t.Errorf("addresses are %v, were %v", c.Addrs(), addrs)
	}
	write(t, writer, "orders", 200, 300)
	seen := read(t, client(t, c, cluster.Admin, kgo.ConsumeTopics("orders")), 300)
	for i := range 300 {
		if n := seen[fmt.Sprint(i)]; n != 1 {
			t.Errorf("record %d came %d times", i, n)
		}
	}
}

func TestUsersMayDoWhatACLsAllow(t *testing.T) {
	if !*variants {
		t.Skip("make variants runs it; it repeats TestAUserWithTheLeastPermissions")
	}
	t.Parallel()
	c := start(t, cluster.Options{
		Topics: []cluster.Topic{{Name: "orders"}},
		Security: cluster.Security{
			SASL: true, ClientCertificates: true,
			Users: map[string]string{"alice": `quote " and \ backslash`},
			ACLs:  []cluster.ACL{{User: "alice", Operation: "read", Resource: "topic", Name: "orders"}},
		},
	})
	write(t, client(t, c, cluster.Admin), "orders", 0, 10)
	// An idempotent producer needs a right of its own before it may ask for the topic's.
	alice := client(t, c, "alice", kgo.ConsumeTopics("orders"), kgo.DisableIdempotentWrite())
	if seen := read(t, alice, 10); len(seen) != 10 {
		t.Errorf("alice read %d different records, want 10", len(seen))
	}
	err := alice.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr()
	if !errors.Is(err, kerr.TopicAuthorizationFailed) {
		t.Errorf("alice wrote without a right to: %v", err)
	}
	if _, err := os.Stat(c.ClientConfig("alice", "PLAIN", "JKS")); err != nil {
		t.Errorf("the file with alice's settings: %v", err)
	}
}

func TestAFailedStartShowsWhatTheNodeLogged(t *testing.T) {
	t.Parallel()
	needJava(t)
	c, err := cluster.Start(t.Context(), cluster.Options{Brokers: 1, Config: map[string]string{"metric.reporters": "no.such.Reporter"}})
	if err == nil {
		c.Close()
		t.Fatal("a cluster started without its reporter")
	}
	if !strings.Contains(err.Error(), "no.such.Reporter") {
		t.Errorf("the error does not name the class: %v", err)
	}
}
