package tap

import (
	"slices"
	"time"
)

// Client is a client id that relays have seen.
type Client struct {
	ID          string
	Connections int       // that are open
	Left        time.Time // when the last one was closed
}

const (
	// maxClients bounds the ids that are kept. Some clients have a new one at each start.
	maxClients = 200
	// maxGreeting is enough for a request's header with any client id that people choose.
	maxGreeting = 1 << 10
)

// Clients lists the ids in the first requests of the relays' connections, the oldest first.
func (t *Tap) Clients() []Client {
	t.mu.Lock()
	defer t.mu.Unlock()
	var all []Client
	for _, c := range t.clients {
		all = append(all, *c)
	}
	return all
}

// greeting collects a connection's first bytes, until they hold a client id.
type greeting struct {
	bytes []byte
	over  bool
}

func (r *relay) greet(p []byte) {
	g := &r.greeting
	if g.over {
		return
	}
	g.bytes = append(g.bytes, p[:min(len(p), maxGreeting-len(g.bytes))]...)
	first, whole := ParseRequest(g.bytes)
	if g.over = whole || len(g.bytes) == maxGreeting; g.over {
		g.bytes = nil
	}
	if whole {
		r.tap.connected(first.Client, r.gone)
	}
}

func (t *Tap) connected(id string, gone <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.clients, func(c *Client) bool { return c.ID == id })
	if i < 0 {
		if len(t.clients) == maxClients {
			idle := max(0, slices.IndexFunc(t.clients, func(c *Client) bool { return c.Connections == 0 }))
			t.clients = slices.Delete(t.clients, idle, idle+1)
		}
		i, t.clients = len(t.clients), append(t.clients, &Client{ID: id})
	}
	c := t.clients[i]
	c.Connections++
	go func() {
		<-gone
		t.mu.Lock()
		defer t.mu.Unlock()
		c.Connections--
		c.Left = time.Now()
	}()
}
