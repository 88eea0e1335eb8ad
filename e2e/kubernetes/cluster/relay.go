package cluster

import (
	"net"
	"sync"
)

// Relay carries a client's connections to the API server, and can break them.
type Relay struct {
	listener         net.Listener
	network, address string

	mu      sync.Mutex
	changed sync.Cond
	state   relayState
	conns   map[net.Conn]struct{}
}

type relayState int

const (
	relayOpen relayState = iota
	relayCut
	relayFrozen
)

func newRelay(listener net.Listener, network, address string) *Relay {
	r := &Relay{listener: listener, network: network, address: address, conns: map[net.Conn]struct{}{}}
	r.changed.L = &r.mu
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go r.carry(client)
		}
	}()
	return r
}

// Cut closes all connections, and each new one, until Restore.
func (r *Relay) Cut() { r.set(relayCut) }

// Freeze holds all bytes until Restore or Cut, and closes nothing. Freeze, Cut and Restore in turn
// are what a laptop's sleep does to its connections.
func (r *Relay) Freeze() { r.set(relayFrozen) }

// Restore ends Cut or Freeze.
func (r *Relay) Restore() { r.set(relayOpen) }

func (r *Relay) close() {
	r.listener.Close()
	r.Cut()
}

func (r *Relay) set(state relayState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = state
	if state == relayCut {
		for conn := range r.conns {
			conn.Close()
		}
	}
	r.changed.Broadcast()
}

func (r *Relay) carry(client net.Conn) {
	defer client.Close()
	server, err := net.Dial(r.network, r.address)
	if err != nil {
		return
	}
	defer server.Close()
	if !r.admit(client, server) {
		return
	}
	ended := make(chan struct{}, 2)
	go func() { r.copy(server, client); ended <- struct{}{} }()
	go func() { r.copy(client, server); ended <- struct{}{} }()
	<-ended // TLS has no use for a half-closed connection
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.conns, client)
	delete(r.conns, server)
}

func (r *Relay) admit(client, server net.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state == relayCut {
		return false
	}
	r.conns[client], r.conns[server] = struct{}{}, struct{}{}
	return true
}

func (r *Relay) copy(to, from net.Conn) {
	buffer := make([]byte, 32<<10)
	for {
		n, readErr := from.Read(buffer)
		r.mu.Lock()
		for r.state == relayFrozen {
			r.changed.Wait()
		}
		r.mu.Unlock()
		if _, err := to.Write(buffer[:n]); err != nil || readErr != nil {
			return
		}
	}
}
