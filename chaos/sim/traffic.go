package sim

import (
	"maps"
	"slices"
	"time"

	"soak/broker/core"
	"soak/history/traffic"
	"soak/internal/kafka/exchange"
)

// Requests are recorded where a node takes them, and responses where it gives them. So no client
// can hide one, and the network has no part in their times.

const (
	// sampleEvery is the interval between the plain writes, and fetches, that are kept of a partition.
	sampleEvery = 250 * time.Millisecond
	// clockStep is the change of a node's clock that is recorded.
	clockStep = int64(time.Millisecond)
)

// nodeTraffic is what a node's recording needs in one boot.
type nodeTraffic struct {
	conns map[core.ConnID]*exchange.Conn
	// closing have ended in this turn, which may still answer their requests. A client that does not
	// know yet opens another under the same id.
	closing []closing
	seq     uint64 // of its last event
	local   int64  // the core's time
	ahead   int64  // its clock, as recorded
}

type closing struct {
	id   core.ConnID
	conn *exchange.Conn
}

// connOf finds the connection of a response, nil if it has ended.
func (t *nodeTraffic) connOf(r *core.Response) *exchange.Conn {
	for _, c := range t.closing {
		if c.id == r.Conn && c.conn.Awaits(r.Corr) {
			return c.conn
		}
	}
	return t.conns[r.Conn]
}

func (n *node) recordInputs(local int64, inbox []core.Input) {
	s, t := n.s, &n.traffic
	if s.exchanges == nil {
		return
	}
	t.local = max(t.local, local) // a core's time stands still until a clock that was set back is there again
	if ahead := t.local - s.now; t.conns == nil || max(ahead-t.ahead, t.ahead-ahead) >= clockStep {
		t.ahead = ahead
		s.o.Traffic(&traffic.Record{Clock: &traffic.Clock{Time: s.now, Node: n.id, Boot: n.boot, Seq: t.seq + 1, Ahead: ahead}})
	}
	if t.conns == nil {
		t.conns = map[core.ConnID]*exchange.Conn{}
	}
	for _, in := range inbox {
		switch in := in.(type) {
		case *core.ClientRequest:
			c := t.conns[in.Conn]
			if c == nil {
				c = s.exchanges.Open(n.id)
				t.conns[in.Conn] = c
			}
			c.Request(s.now, in.Corr, "", in.Req)
		case core.ConnClosed:
			if c := t.conns[in.Conn]; c != nil {
				t.closing = append(t.closing, closing{in.Conn, c})
				delete(t.conns, in.Conn)
			}
		}
	}
}

func (n *node) recordOutput(out *core.Output) {
	s, t := n.s, &n.traffic
	if s.exchanges == nil || out.Fatal != nil {
		return
	}
	if last := len(out.Events) - 1; last >= 0 {
		t.seq = out.Events[last].Seq
	}
	for i := range out.Responses {
		if r := &out.Responses[i]; r.Kmsg != nil {
			if c := t.connOf(r); c != nil {
				c.Response(s.now, r.Corr, r.Kmsg)
			}
		}
	}
	for _, id := range out.Close {
		if c := t.conns[id]; c != nil {
			c.End(s.now, traffic.Closed)
		}
	}
	for _, c := range t.closing {
		c.conn.End(s.now, traffic.Abandoned)
	}
	t.closing = t.closing[:0]
}

func (n *node) endTraffic() {
	for _, id := range slices.Sorted(maps.Keys(n.traffic.conns)) {
		n.traffic.conns[id].End(n.s.now, traffic.Broken)
	}
	for _, c := range n.traffic.closing {
		c.conn.End(n.s.now, traffic.Broken)
	}
	n.traffic = nodeTraffic{}
}
