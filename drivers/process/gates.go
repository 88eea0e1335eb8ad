package process

import (
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/late"
	"soak/drivers/process/proxy"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/tap"
	"soak/servers"
)

// gates see all bytes between nodes, and hold back those that a fault takes.
type gates struct {
	mu     sync.Mutex // also guards the faults and each gate
	census *late.Census
	faults []*holdFault
	open   map[*gate]struct{} // that have carried bytes; some may have ended
	// speakKafka says that a request between two nodes has got a response in Kafka's framing.
	speakKafka bool
}

func newGates(session time.Duration) *gates {
	return &gates{census: late.NewCensus(time.Now().UnixNano(), session), open: map[*gate]struct{}{}}
}

// gate is one connection.
type gate struct {
	of           *gates
	conn         proxy.Connection
	link         pair
	toController bool

	heads               tap.Heads
	firstUsed, lastUsed time.Time
}

// gateOf returns the gates of the link between two nodes.
func (c *cluster) gateOf(link pair) func(proxy.Connection) proxy.Gate {
	return func(conn proxy.Connection) proxy.Gate {
		if c.profile.Silent && conn.Taken() == "" { // Soak itself checks the link
			return nil
		}
		g := &gate{of: c.gates, conn: conn, link: link}
		g.toController = conn.Taken() != "" && conn.Taken() == c.node(link.to).addresses()[servers.PortController]
		return g.pass
	}
}

// pass returns when the bytes may go on. They wait together, even if only some belong to a message
// that is held.
func (g *gate) pass(way proxy.Way, b []byte) {
	// What is sent to a node that is down must not use up a fault.
	mayHold := g.of.armed() && g.conn.Connects()
	fault, held, delay := g.take(way, b, mayHold)
	if fault == nil {
		return
	}
	if held.Fate == history.FateLate {
		g.conn.ResetCaller()
	}
	var due <-chan time.Time
	if delay > 0 {
		due = time.After(delay)
	}
	select {
	case <-due:
	case <-fault.released:
	case <-g.conn.Ended():
	}
	if way == proxy.Up {
		g.conn.Released()
	}
	fault.noteRelease(g.link, held)
}

func (all *gates) armed() bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return len(all.faults) > 0
}

// take returns the first fault that holds these bytes, or nil.
func (g *gate) take(way proxy.Way, b []byte, mayHold bool) (*holdFault, *history.LateMessage, time.Duration) {
	all := g.of
	all.mu.Lock()
	defer all.mu.Unlock()
	now := time.Now()
	if g.firstUsed.IsZero() {
		g.firstUsed = now
		all.forgetEnded()
		all.open[g] = struct{}{}
	}
	g.lastUsed = now
	messages := g.read(way, b, now)
	if !mayHold {
		return nil, nil, 0
	}
	for _, f := range all.faults {
		if held := f.take(g, messages, now); held != nil {
			return f, held, f.rule.Delay()
		}
	}
	return nil, nil, 0
}

// read lists the messages that begin in these bytes, if a fault may want them.
func (g *gate) read(way proxy.Way, b []byte, now time.Time) (messages []late.Message) {
	all := g.of
	found := func(key int16) {
		m := late.Message{Request: chaos.MessageName(key, g.toController), Response: way == proxy.Down, From: g.link.from, To: g.link.to}
		// Kafka's controller cannot tell a forwarded request from its copy, which may undo later ones.
		m.ActsTwice = m.Request == "Envelope"
		all.speakKafka = all.speakKafka || m.Response
		if all.speakKafka && !m.Response {
			all.census.See(m.Request, now.UnixNano())
		}
		if len(all.faults) > 0 {
			messages = append(messages, m)
		}
	}
	if way == proxy.Up {
		g.heads.Requests(b, found)
	} else {
		g.heads.Responses(b, found)
	}
	return messages
}

func (all *gates) forgetEnded() {
	for g := range all.open {
		if concurrent.IsClosed(g.conn.Ended()) {
			delete(all.open, g)
		}
	}
}

// holding reports whether a fault holds bytes on a link.
func (all *gates) holding(link pair) bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.ContainsFunc(all.faults, func(f *holdFault) bool { return f.heldOn[link] > 0 })
}
