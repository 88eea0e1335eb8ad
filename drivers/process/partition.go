package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/ping"
	"soak/drivers/process/proxy"
	"soak/history"
	"soak/internal/concurrent"
)

// recent is how fresh traffic must be to show that a link works: peers send heartbeats at least every 500 ms.
const recent = time.Second

// link is the way from one node to another, or from clients to a node and back, that a fault disturbs.
type link struct {
	name     string
	proxy    *proxy.Proxy
	way      proxy.Way // of the proxy's two
	from, to *node     // from is nil for clients
	guests   bool      // it is between programs of a profile: see traffic.go
	since    proxy.Counters
	at       time.Time // of since
}

// mark begins to count anew.
func (l *link) mark() { l.since, l.at = l.proxy.Counters(), time.Now() }

// passed is how many bytes have gone through since the mark.
func (l *link) passed() int64 {
	return l.proxy.Counters().Forwarded(l.way) - l.since.Forwarded(l.way)
}

// cutLink is a link that a fault holds.
type cutLink struct {
	link
	open     bool // of a flapping partition: it is let through for now
	released bool
}

// between is the link from a node to another: what the one sends to the other, and the other's answers on the same connections. Nodes
// send on connections that they have made themselves, so what the other sends to the one is a link of its own.
func (c *cluster) between(from, to *node) link {
	return link{
		name: from.name() + "→" + to.name(), from: from, to: to, way: proxy.Both, guests: c.profile.Silent,
		proxy: c.links[pair{from.id, to.id}],
	}
}

// clientsOf is the link of clients to a node, or one way of it.
func (c *cluster) clientsOf(to *node, way proxy.Way) link {
	name := map[proxy.Way]string{proxy.Both: "clients→n%d", proxy.Up: "clients→n%d", proxy.Down: "n%d→clients"}[way]
	return link{name: fmt.Sprintf(name, to.id), proxy: to.client, to: to, way: way}
}

// disturbed are the links that a fault is of. A one-way partition between nodes is of all
// connections of one direction, and not of one flow of every connection: that would hold back
// responses too, and a peer drops a silent connection. After two seconds nothing would pass in the
// direction that is to stay open.
func (c *cluster) disturbed(s chaos.Spec) (links []*link) {
	add := func(l link) { links = append(links, &l) }
	for _, to := range c.nodes {
		for _, from := range c.nodes {
			if s.DisturbsIn(c.cfg, from.id, to.id) {
				add(c.between(from, to))
			}
		}
		if int(to.id) > c.cfg.Nodes || c.cfg.Gateway() != 0 { // no client comes to it
			continue
		}
		switch in, out := s.Disturbs(chaos.AnyClient, to.id), s.Disturbs(to.id, chaos.AnyClient); {
		case in && out:
			add(c.clientsOf(to, proxy.Both))
		case in:
			add(c.clientsOf(to, proxy.Up))
		case out:
			add(c.clientsOf(to, proxy.Down))
		}
	}
	return links
}

// partition holds links, in the shape that the kind says, and waits for bytes that are held.
func (c *cluster) partition(ctx context.Context, f *linkFault) (evidence []history.Evidence, err error) {
	var links []*cutLink
	for _, l := range c.disturbed(f.spec) {
		links = append(links, &cutLink{link: *l})
	}
	if len(links) == 0 {
		return nil, errors.New("there is nobody on the other side")
	}
	evidence, err = c.before(ctx, bare(links))
	if err != nil {
		return evidence, err
	}
	f.state.Lock()
	for _, l := range links {
		l.proxy.Hold(l.way)
		l.mark()
	}
	f.held = links
	f.state.Unlock()

	for _, l := range links {
		for asked := false; !l.guests; {
			if e, ok := l.blocked(); ok {
				evidence = append(evidence, e)
				break
			}
			if c.silent(l.link) {
				break // nothing comes from a node that is down or paused, partition or not
			}
			if !asked && c.quiet(&l.link, l.at) {
				asked = true
				defer ask(ctx, &l.link)() // what is held of it is the evidence
			}
			if err := concurrent.Sleep(ctx, lookEvery); err != nil {
				return evidence, fmt.Errorf("no evidence that %s is cut: nothing was sent on it: %w", l.name, err)
			}
		}
	}
	if err := c.awaitTraffic(ctx, bare(links)); err != nil {
		return evidence, err
	}
	for _, l := range links {
		if e, ok := l.blocked(); ok && l.guests {
			evidence = append(evidence, e)
		}
	}
	if f.spec.Kind == chaos.Flapping {
		f.repeat(f.spec.Every, func() { f.flap(links) })
	}
	return evidence, nil
}

// bare are the links of cuts.
func bare(cuts []*cutLink) (links []*link) {
	for _, l := range cuts {
		links = append(links, &l.link)
	}
	return links
}

// before is the evidence that links work, of which at least one must be there.
func (c *cluster) before(ctx context.Context, links []*link) ([]history.Evidence, error) {
	if err := c.bypassed(links); err != nil {
		return nil, err
	}
	evidence, err := c.flowing(ctx, links)
	for i := range evidence {
		evidence[i].Phase = "before"
	}
	if err == nil && len(evidence) == 0 {
		err = errors.New("no link that it concerns has a running node at both ends")
		if slices.ContainsFunc(links, (*link).expected) {
			err = c.whyNoTraffic()
		}
	}
	return evidence, err
}

// silent reports whether nothing can be expected to come to a link that is held.
func (c *cluster) silent(l link) bool {
	switch {
	case l.from != nil:
		return !l.from.responsive() || c.unused(&l) || c.gates.holding(pair{l.from.id, l.to.id})
	case l.way == proxy.Down:
		return !l.to.responsive() // its answers are what is held
	}
	return false
}

// unused reports whether two nodes have never connected over a link. Those of the reference broker do at
// once. Of others, the followers of one leader may have nothing to say to each other.
func (c *cluster) unused(l *link) bool {
	return l.from != nil && c.profile.Silent && l.proxy.Counters().Taken == 0
}

// quiet reports whether nobody else may send anything on a link, so that a question has to show what becomes
// of it. Clients may be idle. So may two nodes of a server that is not the reference broker, but first they
// get time to show it themselves.
func (c *cluster) quiet(l *link, since time.Time) bool {
	return l.from == nil || c.profile.Silent && time.Since(since) > recent
}

// ask sends a question over a link and does not wait for the answer.
func ask(ctx context.Context, l *link) (end func()) {
	conn, err := ping.On(ctx, l.proxy.Addr())
	if err != nil {
		return func() {} // the evidence will be missing
	}
	return func() { conn.Close() }
}

// flap lets a partition's links through, or holds them again.
func (f *linkFault) flap(links []*cutLink) {
	f.state.Lock()
	defer f.state.Unlock()
	for _, l := range links {
		if l.released {
			continue
		}
		if l.open {
			l.proxy.Hold(l.way)
			l.mark()
		} else {
			l.proxy.Resume(l.way)
		}
		l.open = !l.open
	}
}

// blocked reports whether bytes have come to a held link and none has gone through.
func (l *cutLink) blocked() (history.Evidence, bool) {
	held, passed := l.proxy.Counters().Held(l.way)-l.since.Held(l.way), l.passed()
	return faults.Seen("during", held, "%s: %d bytes held, %d forwarded", l.name, held, passed), held > 0 && passed == 0 && (!l.guests || l.carried())
}

// shut is evidence that a link holds what comes, or nothing where nothing has come.
func (l *cutLink) shut() (history.Evidence, error) {
	if l.released || l.open {
		return history.Evidence{}, nil
	}
	e, blocked := l.blocked()
	if passed := l.passed(); passed > 0 {
		return history.Evidence{}, fmt.Errorf("%d bytes went through %s: %w", passed, l.name, chaos.ErrLapsed)
	}
	if !blocked {
		return history.Evidence{}, nil
	}
	return e, nil
}

// release resumes the links that the fault holds, each once.
func (f *linkFault) release() error {
	f.endRepeat()
	f.state.Lock()
	defer f.state.Unlock()
	for _, l := range f.held {
		if l.released {
			continue
		}
		l.released = true
		l.mark()
		if !l.open {
			l.proxy.Resume(l.way)
		}
	}
	f.unshape()
	return nil
}

// flowing waits until bytes go through every link that can be expected to carry some: its ends run, and no other fault
// holds it. For a link that has been released, only bytes of after that count.
func (c *cluster) flowing(ctx context.Context, links []*link) (evidence []history.Evidence, err error) {
	for _, l := range links {
		for begun := time.Now(); ; {
			if c.idle(l) {
				break
			}
			if c.quiet(l, begun) {
				ping.Answered(ctx, l.proxy.Addr()) // the counters tell what came of it
			}
			now := l.proxy.Counters()
			if through := l.passed(); through > 0 && time.Since(time.Unix(0, now.Last)) < recent {
				evidence = append(evidence, faults.Seen("after", through, "%s: bytes go through", l.name))
				break
			}
			if err := concurrent.Sleep(ctx, lookEvery); err != nil {
				return evidence, fmt.Errorf("no evidence that bytes go through %s: %w", l.name, err)
			}
		}
	}
	return evidence, nil
}

// idle reports whether nothing can be expected on a link.
func (c *cluster) idle(l *link) bool {
	if !l.to.responsive() || l.from != nil && !l.from.responsive() || c.unused(l) {
		return true
	}
	if l.from != nil && !c.profile.Silent && c.gates.holding(pair{l.from.id, l.to.id}) { // its only connection
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range c.linkFaults {
		if !f.state.TryLock() {
			continue // it is being changed: look again
		}
		held := slices.ContainsFunc(f.held, func(o *cutLink) bool { return o.proxy == l.proxy && !o.released })
		f.state.Unlock()
		if held {
			return true
		}
	}
	return false
}
