package soaktest

import (
	"context"

	"soak/run/control"
)

// CreateTopic creates a topic for the test's own records, with three replicas, and returns once
// every node names its leaders. Soak neither writes to it nor reads it back, so it may hold
// anything, unlike those of Options.Topics. Call it while no fault is active. An error ends the
// test.
func (c *Cluster) CreateTopic(name string, partitions int) {
	c.r.t.Helper()
	if err := control.CreateTopic(context.Background(), c.Bootstrap(), name, partitions); err != nil {
		c.r.t.Fatalf("soaktest: creating the topic %q: %v", name, err)
	}
}
