package kafka_test

import (
	"testing"

	"soakkafka/cluster"
)

// soak breaks the brokers of a cluster that it did not start by their owner's commands, one at a
// time, and leaves the cluster as it was. It does so even if it is killed.
func TestSoakBreaksBrokersByCommands(t *testing.T) {
	variantOf(t, "TestSoakBreaksAProjectThatRuns")
	besideAnother(t)
	c := start(t, cluster.Options{Version: *version, Config: shortSession})
	file, err := c.Commands()
	if err != nil {
		t.Fatal(err)
	}
	r := &running{
		Cluster: c, where: []string{"--bootstrap", c.Addrs()[0]}, by: []string{"--commands", file},
		kinds: []string{"kill", "stop", "pause"}, first: map[string]string{"kill": "1", "pause": "2"},
		around:   func(*testing.T) string { return "" },
		unhealed: func(*testing.T, string) []string { return c.Halted() },
	}
	r.try(t)
}
