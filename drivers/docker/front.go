package docker

import (
	"soak/drivers/ports"
	"soak/drivers/process/proxy"
)

// front is a proxy of the runner between clients and a node's published port. Nodes have one only
// for servers.Config.Relay or an escort, as the engine's way to a container has no place for them.
// The methods of nil do nothing.
type front struct {
	port ports.Port
	link *proxy.Proxy
}

// openFront gives the node's port to a front if it needs one, and chooses another to be published.
func (n *node) openFront() error {
	relay, escort := n.of.cfg.RelayOf(n.id), n.of.cfg.EscortOf(n.id)
	if relay == nil && escort == nil {
		return nil
	}
	published, err := ports.Choose(1)
	if err != nil {
		return err
	}
	link, err := proxy.On(n.port.Number, published[0].Addr())
	if err != nil {
		published[0].Release()
		return err
	}
	link.Wrap(relay)
	link.Escort(escort)
	n.front, n.port = &front{n.port, link}, published[0]
	return nil
}

// clients is the address that the node advertises.
func (n *node) clients() string {
	if n.front != nil {
		return n.front.port.Addr()
	}
	return n.port.Addr()
}

// plain is the nearest address at which the node answers a request in plain text.
func (n *node) plain() string {
	if n.of.profile.Secured() {
		return n.clients()
	}
	return n.port.Addr()
}

func (f *front) serve(published ports.Port) error {
	if f == nil {
		return nil
	}
	f.link.SetTarget(published.Addr())
	return f.link.Serve()
}

// refuse has connections refused, as the port of a container that has ended does.
func (f *front) refuse() {
	if f != nil {
		f.link.Refuse()
	}
}

func (f *front) close() error {
	if f == nil {
		return nil
	}
	defer f.port.Release()
	return f.link.Close()
}
