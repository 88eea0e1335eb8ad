package process

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/servers"
)

// stranger is the id of a caller that is no node.
const stranger = 0

// door is the one address at which all nodes reach a port of a node. Each connection goes on over
// the link of its caller, so that a fault can disturb the link between two nodes although both tell
// everybody the same addresses.
type door struct {
	of       *cluster
	to       *node
	port     string // its name in the profile
	listener *net.TCPListener
	running  sync.WaitGroup
}

// openDoors gives each port at which nodes reach each other a door. At the port for clients they may meet
// other nodes too.
func (c *cluster) openDoors() error {
	among, err := c.meetAsClients()
	if err != nil {
		return err
	}
	for _, to := range c.nodes {
		to.doors = map[string]*door{}
		for _, port := range slices.Sorted(maps.Keys(to.profile().Ports)) {
			if port == servers.PortClient && (to.companion == nil || to.companion.IsGateway()) {
				if clients := (&door{of: c, to: to, port: port}); among {
					to.client.Divert(clients.leadNode)
				} else if c.cfg.Gateway() != 0 && to.companion == nil {
					to.client.Divert(clients.leadGateway)
				}
				continue
			}
			l, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
			if err != nil {
				return fmt.Errorf("opening the port at which others reach %s: %w", to.name(), err)
			}
			d := &door{of: c, to: to, port: port, listener: l}
			to.doors[port] = d
			d.running.Go(d.accept)
		}
	}
	return nil
}

// meetAsClients reports whether nodes are told where the others serve clients. If not, no node
// calls at the port for clients, and nobody need be looked up there.
func (c *cluster) meetAsClients() (bool, error) {
	if all := c.companions(); len(all) > 0 && (!all[0].companion.IsGateway() || c.profile.SharesFolder()) {
		return true, nil // nodes may learn of each other from a store
	}
	const told = "told-host:told-port" // which templates can take apart
	view := c.view(c.nodes[0])
	for i := range view.Nodes {
		view.Nodes[i].Clients = told
		view.Nodes[i].Peer[servers.PortClient] = told
	}
	texts := slices.Concat(c.profile.Command, slices.Collect(maps.Values(c.profile.Files)), slices.Collect(maps.Values(c.profile.Env)))
	for _, text := range texts {
		if filled, err := c.profile.Fill(text, view); err != nil || strings.Contains(filled, "told-") {
			return err == nil, err
		}
	}
	return false, nil
}

// close ends the door, and waits for those that are on their way through it.
func (d *door) close() error {
	err := d.listener.Close()
	d.running.Wait()
	return err
}

func (d *door) accept() {
	for {
		conn, err := d.listener.AcceptTCP()
		switch {
		case err == nil:
			d.running.Go(func() { d.lead(conn) })
		case errors.Is(err, net.ErrClosed):
			return
		default:
			time.Sleep(lookEvery) // out of descriptors: it passes
		}
	}
}

// lead sends a connection on over the link of its caller. Those of a node to itself, and of strangers,
// have links that no fault disturbs. A caller that has gone already needs none.
func (d *door) lead(conn *net.TCPConn) {
	from, open, err := d.of.caller(conn)
	if err != nil {
		d.of.logf("a connection to %s is refused: %v", d.to.name(), err)
	}
	if !open {
		conn.SetLinger(0) // an error means that it is closed already
		conn.Close()
		return
	}
	d.of.links[pair{from, d.to.id}].Take(conn, d.to.addresses()[d.port])
}

// leadNode does so with a connection of a node, and leaves all others alone.
func (d *door) leadNode(conn *net.TCPConn) bool {
	from, _, _ := d.of.caller(conn) // who cannot be found is no node
	if from != stranger {
		d.of.links[pair{from, d.to.id}].Take(conn, d.to.addresses()[d.port])
	}
	return from != stranger
}

// leadGateway takes each caller for the gateway. A proxy connects once for each connection of a
// client. Looking all these up would queue them for seconds after a fault.
func (d *door) leadGateway(conn *net.TCPConn) bool {
	d.of.links[pair{d.of.cfg.Gateway(), d.to.id}].Take(conn, d.to.addresses()[d.port])
	return true
}

// caller finds the node that has made a connection.
func (c *cluster) caller(conn *net.TCPConn) (id int32, open bool, err error) {
	of := map[int]int32{}
	var pids []int
	for _, n := range slices.Backward(c.nodes) { // a gateway is the last, and calls most often
		if p, up := n.running(); up {
			of[p.ident.PID] = n.id
			pids = append(pids, p.ident.PID)
		}
	}
	from, to := conn.RemoteAddr().(*net.TCPAddr), conn.LocalAddr().(*net.TCPAddr)
	pid, open, err := c.callers.of(from.AddrPort(), to.AddrPort(), pids)
	return of[pid], open, err // 0 is the stranger's
}
