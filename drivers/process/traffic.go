package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"soak/chaos"
	"soak/internal/concurrent"
	"soak/servers"
)

// A link carries only what its ends send to the address of its door. A server that tells its peers
// where it listens goes past it, and a fault of that link does nothing. The driver's own questions
// cannot show that. So a fault needs the server's own bytes, and no connection may go past it.

// trafficWithin is how long a server may leave all links of a fault unused. Leases are renewed
// more often.
const trafficWithin = 20 * time.Second

var errUnused = errors.New("the server sends nothing over the links that it concerns; " +
	"nodes must be told each other's {{.Peer.NAME}}, and must not advertise {{.Listen.NAME}}")

// whyNoTraffic explains why a fault's links carry nothing. The profile is to blame only if the
// server has never used any link: a node that leads nothing may be called by nobody.
func (c *cluster) whyNoTraffic() error {
	for ends, l := range c.links {
		if ends.from != stranger && ends.from != ends.to && l.Counters().Carried > 0 {
			return chaos.ErrIdle
		}
	}
	return errUnused
}

// expected reports whether the server could use a link now.
func (l *link) expected() bool { return l.guests && l.from.responsive() && l.to.responsive() }

// carried reports whether the server's own bytes have come to a link since the mark.
func (l *link) carried() bool { return l.proxy.Counters().Carried > l.since.Carried }

// awaitTraffic waits until the server's own bytes have met one of the links between its programs.
func (c *cluster) awaitTraffic(ctx context.Context, links []*link) error {
	ctx, cancel := context.WithTimeout(ctx, trafficWithin)
	defer cancel()
	for !slices.ContainsFunc(links, (*link).carried) && slices.ContainsFunc(links, (*link).expected) {
		if concurrent.Sleep(ctx, lookEvery) != nil {
			return cmp.Or(c.bypassed(links), c.whyNoTraffic())
		}
	}
	return c.bypassed(links)
}

// bypassed names a connection between the ends of a link that does not go over it. Where
// connections cannot be listed it finds none.
func (c *cluster) bypassed(links []*link) error {
	links = slices.DeleteFunc(slices.Clone(links), func(l *link) bool { return !l.guests })
	if len(links) == 0 {
		return nil
	}
	calls, sockets := established(), map[*node]map[string]bool{}
	ours := socketsOf(os.Getpid()) // the far ends of the links
	for _, l := range links {
		p, up := l.from.running()
		for name, addr := range l.to.addresses() {
			for _, socket := range calls[addr] {
				if !up || ours[socket] {
					continue
				}
				if sockets[l.from] == nil {
					sockets[l.from] = socketsOf(p.ident.PID)
				}
				if sockets[l.from][socket] {
					return fmt.Errorf("%s reaches %s directly, past the link that Soak disturbs: %[2]s must advertise %s, not {{.Listen.%s}}",
						l.from.name(), l.to.name(), advertised(l.to, name), name)
				}
			}
		}
	}
	return nil
}

// advertised is the template of the address at which others must reach a port.
func advertised(n *node, port string) string {
	if port == servers.PortClient && n.companion == nil {
		return "{{.Clients}}"
	}
	return "{{.Peer." + port + "}}"
}

// established lists the open sockets of this machine that are connected to 127.0.0.1, by the
// address at their other end.
func established() map[string][]string {
	sockets, _ := tcpSockets() // without the tables, no connection is known
	calls := map[string][]string{}
	for _, socket := range sockets {
		if socket.state == tcpEstablished && socket.remote.Addr().String() == "127.0.0.1" {
			addr := socket.remote.String()
			calls[addr] = append(calls[addr], socketName(socket.inode))
		}
	}
	return calls
}
