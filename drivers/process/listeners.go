package process

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// OwnAddrs are all that the driver has given to nodes and companions, or has opened for them.
func (c *cluster) OwnAddrs() (addrs []string) {
	for _, n := range c.nodes {
		if n.client != nil {
			addrs = append(addrs, n.client.Addr())
		}
		addrs = slices.AppendSeq(addrs, maps.Values(n.addresses()))
		for _, d := range n.doors {
			addrs = append(addrs, d.listener.Addr().String())
		}
	}
	return addrs
}

// heldSocket is a socket, and the link in /proc that shows a node to have it open.
type heldSocket struct{ socket, descriptor string }

func (h heldSocket) isOpen() bool {
	target, _ := os.Readlink(h.descriptor) // it fails if the process has ended
	return target == h.socket
}

// ListenersAt reports who listens at a port of this machine: the cluster's programs, or others.
// Only Linux tells. Elsewhere, a gateway is believed.
func (c *cluster) ListenersAt(port uint16) (own, others bool) {
	if callersHidden() != "" {
		return c.cfg.Gateway() != 0, false
	}
	if held, known := c.ownListeners.Load(port); known && held.(heldSocket).isOpen() {
		return true, false
	}
	var found heldSocket
	for _, socket := range listeningSockets(port) {
		if held, isOwn := c.findHolder(socket); isOwn {
			found, own = held, true
		} else if slices.Contains(listeningSockets(port), socket) { // else it has just been closed
			others = true
		}
	}
	if own && !others {
		c.ownListeners.Store(port, found)
	}
	return own, others
}

// listeningSockets names the sockets that listen at a port, as a process's descriptors do.
func listeningSockets(port uint16) []string {
	sockets, _ := tcpSockets() // without the tables, no listener is known
	var names []string
	for _, socket := range sockets {
		if socket.state == tcpListening && socket.local.Port() == port {
			names = append(names, socketName(socket.inode))
		}
	}
	return names
}

// findHolder looks for a socket in the process groups of the nodes and companions.
func (c *cluster) findHolder(socket string) (heldSocket, bool) {
	var groups []int
	for _, n := range c.nodes {
		if p, up := n.running(); up {
			groups = append(groups, p.ident.PID)
		}
	}
	processes, _ := filepath.Glob("/proc/[0-9]*") // the patterns are well-formed
	for _, dir := range processes {
		pid, _ := strconv.Atoi(filepath.Base(dir))
		if group, err := unix.Getpgid(pid); err != nil || !slices.Contains(groups, group) {
			continue
		}
		descriptors, _ := filepath.Glob(dir + "/fd/*")
		for _, descriptor := range descriptors {
			if held := (heldSocket{socket, descriptor}); held.isOpen() {
				return held, true
			}
		}
	}
	return heldSocket{}, false
}
