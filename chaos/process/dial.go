package process

import (
	"context"
	"net"
	"time"
)

// dialTimeout is for an address that is no node's link.
const dialTimeout = time.Second

// DialContext connects a client in this process. It enters a node's link directly, which costs less
// than a socket to the link's port. The cluster must have started.
func (c *cluster) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	for _, n := range c.nodes {
		if n.client != nil && n.client.Addr() == addr {
			return n.client.Dial(ctx)
		}
	}
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, addr)
}
