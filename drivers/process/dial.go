package process

import (
	"context"
	"net"
	"strings"
	"time"

	"soak/servers"
)

// dialTimeout is for an address that is no node's link.
const dialTimeout = time.Second

// DialContext connects a client in this process. It enters a node's link directly, which costs less
// than a socket to the link's port. It does so also if the node has told it the port that it
// listens on, past the link. The cluster must have started.
func (c *cluster) DialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	for _, n := range c.nodes {
		if n.client != nil && (n.client.Addr() == addr || c.profile.Silent && n.listensAt(addr)) {
			return n.client.Dial(ctx)
		}
	}
	return (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network, addr)
}

// NodeAddrs are a node's link for clients and the port behind it, also if there is a gateway.
func (c *cluster) NodeAddrs(id int32) []string {
	n := c.node(id)
	return []string{n.client.Addr(), n.addresses()[servers.PortClient]}
}

// listensAt reports whether an address is that of the node's own port for clients.
func (n *node) listensAt(addr string) bool {
	return strings.Replace(addr, "localhost:", "127.0.0.1:", 1) == n.addresses()[servers.PortClient]
}
