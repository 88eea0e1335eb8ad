package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/internal/input/runspec"
)

func TestWhatAFileOfSettingsCallsFor(t *testing.T) {
	const safe = "min.insync.replicas=2\ndefault.replication.factor=3\n"
	for file, want := range map[string]string{ // scenarios, unexercised settings, obstacles
		safe:                    "[] [] 0",
		"min.insync.replicas=1": "[last-replica] [] 0",
		safe + "unclean.leader.election.enable=true":       "[stale-replica] [] 0",
		safe + "offsets.topic.replication.factor=1":        "[groups] [offsets.topic.replication.factor: the run had no consumer groups; try the scenario groups] 1",
		safe + "log.cleaner.enable=true":                   "[] [log.cleaner.enable: the run had no check of compacted topics] 0",
		safe + "remote.fetch.max.wait.ms=9":                "[] [remote.fetch.max.wait.ms: the run had no tiered storage] 0",
		safe + "replica.selector.class=org.apache.kafka.A": "[] [replica.selector.class: the run had no consumer in a rack] 0",
	} {
		s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}", file)
		if err != nil {
			t.Fatal(err)
		}
		names, err := s.CalledFor()
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(names[1:len(names)-1], s.called.Unexercised, len(s.fixedCoordinators())); got != want || names[len(names)-1] != "controllers" {
			t.Errorf("%q: %s, want %s", file, got, want)
		}
	}
}

func TestSettingsCallOnlyForScenariosThatTheReleaseCanRun(t *testing.T) {
	fakeReleases(t)
	const settings = "min.insync.replicas=2\ndefault.replication.factor=3\ngroup.share.max.size=50\nremote.log.reader.threads=3\n"
	for _, c := range []struct{ release, more, want string }{
		{"4.4.0", "", "[share-groups tiered]"},
		{"4.4.0", tieredSwitch + "=false", "[share-groups]"},
		{"4.1.1", "", "[tiered]"},
		{"3.8.1", "", "[last-replica]"},
	} {
		if err := os.WriteFile("own.properties", []byte(settings+c.more), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := placeOnProcesses(t, Request{Spec: runspec.Spec{Release: c.release, Config: "own.properties"}}, Named("takeover"))
		if err != nil {
			t.Fatal(err)
		}
		if names, err := s.CalledFor(); err != nil || fmt.Sprint(names[1:len(names)-1]) != c.want {
			t.Errorf("%+v: %v, %v", c, names, err)
		}
	}
}

func TestSettingsWithoutRulesAreNotCalledSafe(t *testing.T) {
	s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}", "min.insync.replicas=1")
	if err != nil {
		t.Fatal(err)
	}
	s.server.Settings.MinISR = "minimum_copies"
	if names, err := s.CalledFor(); err == nil {
		t.Errorf("it calls for %v", names)
	}
}

func TestBrokersAreNotAccusedOfObeyingTheUsersSettings(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		scenario, file string
		refused        bool
		says           string
	}{
		{"takeover", "delete.topic.enable=FALSE", false, "the workload metadata is left out"},
		{"takeover", "delete.topic.enable=true", false, "metadata: true"},
		{"recreated", "delete.topic.enable=false", true, "deletes topics"},
		{"groups", "max.connections.per.ip=30", false, "[max.connections.per.ip]"},
		{"groups", "group.max.size=3", true, "group.max.size is 3"},
		{"groups", "group.max.size=4", false, ""},
		{"takeover", "group.max.size=3", false, ""},
		{"transactions", "transaction.max.timeout.ms=5000", true, "transaction.max.timeout.ms is 5000"},
		{"takeover", "message.max.bytes=500", true, "message.max.bytes is 500"},
	} {
		r := Request{Spec: runspec.Spec{Profile: "kafka", Driver: "process", Set: map[string]string{"home": home}, Config: filepath.Join(home, "server.properties")}}
		if err := os.WriteFile(r.Config, []byte(c.file), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := r.Load(Named(c.scenario))
		if err != nil {
			t.Fatal(err)
		}
		err = s.Place(t.Context())
		deletes := s.Scenario.Workloads.Metadata.Rate > 0
		said := fmt.Sprint(err, s.Notes, s.called.NotTaken, " metadata: ", deletes)
		if (err != nil) != c.refused || !strings.Contains(said, c.says) || deletes && strings.Contains(said, "metadata is left out") {
			t.Errorf("%s with %s: %s", c.scenario, c.file, said)
		}
	}
}
