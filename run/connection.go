package run

import (
	"context"

	"soak/run/platform"
	"soak/workloads/connect"
)

// Connection reaches the cluster of a Target, through a tunnel if it needs one.
type Connection struct {
	Cluster *connect.Cluster

	target   Target // resolved
	endpoint platform.Endpoint
	platform platform.Platform // nil: nothing is broken
}

// Connect checks the target and finds its cluster. The caller closes the connection.
func Connect(ctx context.Context, t Target) (*Connection, error) {
	t, err := t.Resolve()
	if err != nil {
		return nil, err
	}
	if !t.Given() {
		return nil, problem("the target names no cluster", "set Bootstrap, Compose or Kubernetes")
	}
	c := &Connection{target: t, endpoint: t.endpoint(), platform: t.platform()}
	if c.platform == nil {
		c.Cluster, err = c.endpoint.Open(ctx, t.logf)
	} else if err = c.platform.Discover(ctx); err == nil {
		c.Cluster, err = c.platform.Dial(ctx, &c.endpoint)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close removes the tunnel, if there is one.
func (c *Connection) Close() {
	if c.platform != nil {
		c.platform.Close()
	}
}
