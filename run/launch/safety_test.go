package launch

import (
	"fmt"
	"testing"
)

func TestWhatAFileOfSettingsCallsFor(t *testing.T) {
	const safe = "min.insync.replicas=2\ndefault.replication.factor=3\n"
	for file, want := range map[string]string{ // scenarios, unexercised settings, obstacles
		safe:                    "[] [] 0",
		"min.insync.replicas=1": "[last-replica] [] 0",
		safe + "unclean.leader.election.enable=true": "[stale-replica] [] 0",
		safe + "offsets.topic.replication.factor=1":  "[groups] [offsets.topic.replication.factor: the run had no consumer groups; try the scenario groups] 1",
		safe + "log.cleaner.enable=true":             "[] [log.cleaner.enable: the run had no check of compacted topics] 0",
	} {
		s, err := placed(t, Request{Profile: "kafka"}, "{}", file)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(s.CalledFor()[1:], s.called.Unexercised, len(s.fixedCoordinators())); got != want {
			t.Errorf("%q: %s, want %s", file, got, want)
		}
	}
}
