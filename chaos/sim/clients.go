package sim

import (
	"slices"

	"soak/broker/core"
	"soak/chaos/sim/internal/simclient"
	"soak/history/traffic"
)

// clientConn is a connection of a simulated client to a node.
type clientConn struct {
	id   simclient.Conn
	node *node
	life int // node.life when the connection was made
}

// pumpClients carries out what the clients want since the last call.
func (s *sim) pumpClients() {
	for {
		outs := s.clients.Output()
		if len(outs) == 0 {
			break
		}
		for i := range outs {
			s.clientWants(&outs[i])
		}
	}
	if wake := s.clients.Wake(); wake != 0 && (s.clientWake == 0 || wake < s.clientWake) {
		s.clientWake = max(wake, s.now)
		s.set(s.clientWake, clientTick{s})
	}
}

func (s *sim) clientWants(o *simclient.Out) {
	switch {
	case o.Acted:
		s.acted(o.Done)
	case o.Done != nil:
		s.done(o.Done)
	case o.Close:
		s.conns = slices.DeleteFunc(s.conns, func(c clientConn) bool {
			if c.id != o.Conn {
				return false
			}
			s.closed(c, s.latency(s.link(0, c.node.id)))
			return true
		})
	default:
		s.clientSends(o)
	}
}

// clientSends carries a request to a node. The first on a connection opens it: a node that is down refuses it.
func (s *sim) clientSends(o *simclient.Out) {
	if slices.Contains(s.broken, o.Conn) {
		return
	}
	n := s.nodes[o.Node]
	l := s.link(0, o.Node)
	i := slices.IndexFunc(s.conns, func(c clientConn) bool { return c.id == o.Conn })
	if i < 0 {
		if !n.alive() && l.cuts == 0 {
			conn := o.Conn
			s.at(s.now+s.latency(l), func() { s.clients.Refused(s.now, conn); s.pumpClients() })
			return
		}
		s.conns = append(s.conns, clientConn{id: o.Conn, node: n, life: n.life})
		i = len(s.conns) - 1
	}
	req := &core.ClientRequest{Conn: core.ConnID(o.Conn), Corr: o.Corr, Req: o.Req, Op: o.Op}
	if s.taken(l) {
		s.outside.request(s.conns[i], req)
		s.outside.lost(req.Conn, req.Corr)
		return // the client's own time-out ends it
	}
	if s.mix.Wire {
		req = s.requestThroughWire(req)
	}
	if s.standsIn(s.conns[i], req) || s.intercept(o, s.conns[i], req) {
		return
	}
	s.carry(l, s.conns[i], req)
	if s.resetNow(l, o.Conn) {
		s.resetConn(o.Conn)
	}
}

// standsIn reports whether Options.StandIn has handled a request.
func (s *sim) standsIn(c clientConn, req *core.ClientRequest) bool {
	if s.o.StandIn == nil {
		return false
	}
	resp, handled := s.o.StandIn(req.Req)
	switch {
	case !handled:
	case resp == nil:
		s.resetConn(c.id)
	default:
		s.answer(c.node, &core.Response{Conn: req.Conn, Corr: req.Corr, Kmsg: resp})
	}
	return handled
}

// carry has a request arrive, behind all that was sent on its link before.
func (s *sim) carry(l *link, c clientConn, req *core.ClientRequest) {
	if c.id < firstPollConn {
		s.outside.request(c, req)
	}
	l.passed++
	l.last = max(s.now+s.latency(l), l.last+1)
	s.deliver(l.last, c.node, c.life, req)
}

// answer carries a node's answer to its client.
func (s *sim) answer(n *node, r *core.Response) {
	if r.Kmsg == nil {
		return
	}
	if s.outside != nil {
		r.Index = 0
	}
	l := s.link(n.id, 0)
	if s.taken(l) {
		s.outside.lost(r.Conn, r.Corr)
		return
	}
	l.passed++
	at := max(s.now+s.latency(l), l.last+1)
	l.last = at
	a := s.arrivals.take()
	*a = arrival{s: s, conn: simclient.Conn(r.Conn), corr: r.Corr, resp: r.Kmsg, index: r.Index}
	if s.mix.Wire {
		a.resp, a.index = s.answerThroughWire(r), 0 // the answer's own tag holds it
	}
	s.set(at, a)
}

// closed informs a node that one of its connections has ended, after all that was sent on it: a
// core must not hear of that connection again.
func (s *sim) closed(c clientConn, after int64) {
	s.outside.end(c.id, traffic.Abandoned)
	l := s.link(0, c.node.id)
	l.last = max(s.now+after, l.last+1)
	s.deliver(l.last, c.node, c.life, core.ConnClosed{Conn: core.ConnID(c.id)})
}

// resetConn ends a connection on both sides, whether the node did it or something on the way.
func (s *sim) resetConn(id simclient.Conn) {
	s.lose(func(c clientConn) bool {
		if c.id != id {
			return false
		}
		s.outside.end(id, traffic.Broken)
		s.closed(c, 1)
		return true
	})
}

// clientsLose informs the clients that a node's connections ended with it.
func (s *sim) clientsLose(n *node) {
	s.lose(func(c clientConn) bool { return c.node == n })
}

func (s *sim) lose(which func(clientConn) bool) {
	var gone []simclient.Conn
	s.conns = slices.DeleteFunc(s.conns, func(c clientConn) bool {
		if which(c) {
			gone = append(gone, c.id)
			return true
		}
		return false
	})
	for _, id := range gone {
		s.outside.end(id, traffic.Broken)
		s.at(s.now+int64(s.mix.LatencyMin), func() { s.clients.Closed(s.now, id); s.pumpClients() })
	}
}
