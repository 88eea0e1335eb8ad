package kafka_test

import (
	"strings"
	"testing"

	"soakkafka/cluster"
)

// A killed run leaves its topic. `soak clean` removes it, and touches neither the owner's topics nor that of a live run.
func TestCleaningUpAfterAKilledRun(t *testing.T) {
	besideAnother(t)
	c := start(t, cluster.Options{Brokers: 1, Topics: []cluster.Topic{{Name: "orders", Partitions: 3}},
		Config: map[string]string{"transaction.state.log.replication.factor": "3"}})
	fill(t, c, "orders")
	before := topics(t, c)
	t.Run("one broker is too few for transactions", func(t *testing.T) {
		run := runLoad(t, briskLoad, "--bootstrap", c.Addrs()[0])
		if code := run.end(t); code != 2 || !strings.Contains(run.err.String(), "__transaction_state needs 3 brokers, and the cluster has 1") {
			t.Errorf("exit code %d", code)
		}
	})
	// Each folder has a state directory of its own, as each machine has.
	here, there, elsewhere := t.TempDir(), t.TempDir(), t.TempDir()
	begin := func(dir string) *soakRun {
		run := soakIn(t, dir, "run", "--bootstrap", c.Addrs()[0], "--records", "plain")
		run.await(t, "history.jsonl", `"produce":`, 100)
		return run
	}
	clean := func(dir string) string {
		run := soakIn(t, dir, "clean", "--bootstrap", c.Addrs()[0])
		if code := run.end(t); code != 0 {
			t.Errorf("soak clean: exit code %d", code)
		}
		return run.out.String()
	}
	dead, live := begin(here), begin(there)
	if err := dead.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	dead.end(t)

	if out := clean(elsewhere); strings.Count(out, "left topic soak-") != 2 || strings.Contains(out, "removed") {
		t.Error("another machine cannot know so soon which run is dead")
	}
	if out := clean(here); strings.Count(out, "left topic soak-") != 1 || strings.Count(out, "removed topic soak-") != 1 {
		t.Error("the dead run's topic is to be removed, and the live one's to stay")
	}
	if code := live.interrupt(t); code != 3 {
		t.Errorf("the live run ended with exit code %d, want 3: nothing disturbed the cluster", code)
	}
	if _, of := live.verdict(t); of["acked-records"] != "holds" {
		t.Errorf("the live run says of acknowledged records: %s", of["acked-records"])
	}
	if after := topics(t, c); after != before {
		t.Errorf("topics before: %s, after: %s", before, after)
	}
}
