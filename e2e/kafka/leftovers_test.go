package kafka_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/drivers/attached"

	"soakkafka/cluster"
)

// Loads with every kind of group. Nothing of the lasting one times out while a test looks at it.
const (
	briskLoad   = "{produce: {rate: 50}, groups: {members: 2}, transactions: {producers: 2, pipeline: 1}}"
	lastingLoad = "{produce: {rate: 10}, groups: {members: 2, change_every: 0s, session: 1m}, transactions: {pause: 2s, timeout: 10m}}"
)

// runLoad starts a run of these workloads in a folder of its own, which stands for a machine.
func runLoad(t *testing.T, workloads string, flags ...string) *soakRun {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "load.yaml"), []byte("duration: 1h\ntopics: [{name: a}]\nworkloads: "+workloads+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return soakIn(t, dir, append([]string{"run", "load.yaml", "--records", "plain"}, flags...)...)
}

// prefix begins the names of what the run makes.
func (r *soakRun) prefix(t *testing.T) string {
	t.Helper()
	var about struct{ ID string }
	r.until(t, "the run has an id", func() bool { return json.Unmarshal([]byte(r.read("run.json")), &about) == nil })
	return attached.Prefix(about.ID)
}

// holdings lists the topics, groups and open transactions whose names begin so.
func holdings(t *testing.T, client *kgo.Client, prefix string) (all []string) {
	t.Helper()
	admin := kadm.NewClient(client)
	var groups kadm.ListedGroups
	var open kadm.ListedTransactions
	var err error
	if !within(time.Minute, func() bool { // coordinators may be loading
		if groups, err = admin.ListGroups(t.Context()); err == nil {
			open, err = admin.ListTransactions(t.Context(), nil, []string{"Ongoing"})
		}
		return err == nil
	}) {
		t.Fatal(err)
	}
	add := func(name, line string) {
		if strings.HasPrefix(name, prefix) {
			all = append(all, line)
		}
	}
	for _, name := range left(t, client) {
		add(name, "topic "+name)
	}
	for name, g := range groups {
		add(name, "group "+name+" "+g.State)
	}
	for name := range open {
		add(name, "transaction "+name)
	}
	slices.Sort(all)
	return all
}

func counted(lines []string, word string) int { return strings.Count(strings.Join(lines, "\n"), word) }

// nothingLeft waits for topics alone, because brokers hear of their deletion with a delay.
func nothingLeft(t *testing.T, client *kgo.Client, prefix string) {
	t.Helper()
	var all []string
	within(30*time.Second, func() bool {
		all = holdings(t, client, prefix)
		return len(all) == 0 || counted(all, "topic ") < len(all)
	})
	if len(all) > 0 {
		t.Errorf("left in the cluster: %q", all)
	}
}

// neighbour has a group without members and an open transaction, as anybody else may. It returns
// a function that fails the test if one of them was touched.
func neighbour(t *testing.T, c *cluster.Cluster) (untouched func()) {
	const name = "soak-shop-orders" // the run's user has all rights on it
	client, err := c.Client(cluster.Admin, kgo.TransactionalID(name), kgo.TransactionTimeout(15*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	admin := kadm.NewClient(client)
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	if !within(time.Minute, func() bool { err = admin.CommitAllOffsets(t.Context(), name, offsets); return err == nil }) {
		t.Fatal(err)
	}
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	// It looks old, as a long one does.
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Timestamp: time.Now().Add(-time.Hour)}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		if got, want := holdings(t, client, name), []string{"group " + name + " Empty", "transaction " + name}; !slices.Equal(got, want) {
			t.Errorf("of somebody else there is %q, want %q", got, want)
		}
	}
}

// killedRunIsCleaned kills a run while all its groups have members and transactions are open.
// Another one, live, goes on.
func killedRunIsCleaned(t *testing.T, owner *kgo.Client, live *soakRun, where []string) {
	dead := runLoad(t, lastingLoad, where...)
	prefix := dead.prefix(t)
	dead.until(t, "five groups have members, and transactions are open", func() bool {
		all := holdings(t, owner, prefix)
		return counted(all, " Stable") == 5 && counted(all, "transaction ") > 2
	})
	if err := dead.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	dead.end(t)
	clean := func(dir string) string {
		run := soakIn(t, dir, append([]string{"clean"}, where...)...)
		if code := run.end(t); code != 0 {
			t.Errorf("soak clean: exit code %d", code)
		}
		return run.out.String()
	}
	if out := clean(t.TempDir()); strings.Contains(out, "removed") || strings.Contains(out, "aborted") || !strings.Contains(out, "left group "+prefix) {
		t.Error("another machine cannot know so soon which run is dead")
	}
	out := clean(dead.dir)
	if strings.Count(out, "removed group "+prefix) != 5 || !strings.Contains(out, "aborted the open transaction of "+prefix) {
		t.Error("soak clean does not name what it has removed")
	}
	nothingLeft(t, owner, prefix)
	for line := range strings.Lines(out) {
		if !strings.HasPrefix(line, "left ") && strings.Contains(line, live.prefix(t)) {
			t.Errorf("of a live run: %s", line)
		}
	}
	if all := holdings(t, owner, live.prefix(t)); counted(all, "group ") != 6 || counted(all, "topic ") != 3 {
		t.Errorf("of the live run there is only %q", all)
	}
}

// However a run ends in a hurry, its groups go; with --keep-topic too.
func TestGroupsGoAtAnyEnd(t *testing.T) {
	for _, keep := range []bool{false, true} {
		t.Run(fmt.Sprint("keeping ", keep), func(t *testing.T) {
			server, _, owner := guest(t)
			run := runLoad(t, briskLoad, "--bootstrap", server.ListenAddrs()[0], fmt.Sprint("--keep-topic=", keep))
			prefix := run.prefix(t)
			// kfake keeps the group of the trial requests, too.
			run.until(t, "there are groups", func() bool { return counted(holdings(t, owner, prefix), "group ") == 7 })
			server.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) { // the final read cannot end
				server.KeepControl()
				return nil, context.Canceled, true
			})
			if err := run.cmd.Process.Signal(os.Interrupt); err != nil {
				t.Fatal(err)
			}
			run.await(t, "run.json", `"drain"`, 1)
			run.interrupt(t)
			all := holdings(t, owner, prefix)
			if want := map[bool]int{true: 3}[keep]; len(all) != want || counted(all, "topic ") != want {
				t.Errorf("left in the cluster: %q", all)
			}
		})
	}
}

// Of a run elsewhere whose topics are gone, groups are removed once nobody uses them.
func TestGroupsWithoutTheirTopics(t *testing.T) {
	server, _, owner := guest(t, kfake.SeedTopics(1, "orders"))
	idle, used := attached.Prefix(guestRun)+"eager", attached.Prefix("fedcba9876543210")+"eager"
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	for _, group := range []string{idle, "soak-orders", "copy-" + idle} {
		if err := kadm.NewClient(owner).CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Fatal(err)
		}
	}
	member, err := kgo.NewClient(kgo.SeedBrokers(server.ListenAddrs()...), kgo.ConsumerGroup(used), kgo.ConsumeTopics("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer member.Close()
	want := []string{"group copy-" + idle + " Empty", "group " + used + " Stable", "group soak-orders Empty", "topic orders"}
	if !within(time.Minute, func() bool { return slices.Contains(holdings(t, owner, ""), want[1]) }) {
		t.Fatal("the member does not join")
	}

	hidden := true
	server.ControlKey(int16(kmsg.Metadata), func(req kmsg.Request) (kmsg.Response, error, bool) {
		asked := req.(*kmsg.MetadataRequest).Topics
		if !hidden || len(asked) != 1 || asked[0].Topic == nil || !strings.HasPrefix(*asked[0].Topic, "soak-") {
			return nil, nil, false
		}
		hidden = false
		resp := req.ResponseKind().(*kmsg.MetadataResponse)
		resp.Topics = []kmsg.MetadataResponseTopic{{Topic: asked[0].Topic, ErrorCode: kerr.TopicAuthorizationFailed.Code}}
		return resp, nil, true
	})
	for _, says := range []string{"left group " + idle + ": its run's topic cannot be looked at", "removed group " + idle} {
		clean := soakIn(t, t.TempDir(), "clean", "--bootstrap", server.ListenAddrs()[0])
		if code := clean.end(t); code != 0 || !strings.Contains(clean.out.String(), says) {
			t.Errorf("exit code %d, want %q", code, says)
		}
	}
	if got := holdings(t, owner, ""); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

// Another machine finds a run's groups by the user's prefix, and touches no other name with it.
func TestCleaningUnderAPrefix(t *testing.T) {
	server, _, owner := guest(t, kfake.SeedTopics(1, "orders"))
	name := attached.Prefix(guestRun) + "eager"
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 0, -1)
	for _, group := range []string{"other." + name, "team.orders", "team." + name} {
		if err := kadm.NewClient(owner).CommitAllOffsets(t.Context(), group, offsets); err != nil {
			t.Fatal(err)
		}
	}
	clean := soakIn(t, t.TempDir(), "clean", "--prefix", "team.", "--bootstrap", server.ListenAddrs()[0])
	if code := clean.end(t); code != 0 || clean.out.String() != "removed group team."+name+"\n" {
		t.Errorf("exit code %d", code)
	}
	want := []string{"group other." + name + " Empty", "group team.orders Empty", "topic orders"}
	if got := holdings(t, owner, ""); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
