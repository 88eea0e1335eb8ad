package group

import "time"

func (c *Coordinator) sweepAfter(d time.Duration) {
	c.set(new(timer), d, func() {
		c.sweepAfter(sweepInterval)
		c.sweep()
	})
}

// sweep deletes what nobody uses any more.
func (c *Coordinator) sweep() {
	age := func(t int64) time.Duration { return time.Duration(c.host.Now() - t) }
	for _, g := range inOrder(c.groups) {
		subscribed := g.subscriptions()
		for _, o := range inOrder(g.offsets) {
			expired := age(max(o.at, g.since)) >= offsetRetention
			if o.retention >= 0 {
				expired = age(o.at).Milliseconds() >= o.retention
			}
			if !c.live(o) || expired && !subscribed(o.topic) && len(g.pending[o.place()]) == 0 {
				c.drop(o)
			}
		}
		if g.state == empty && len(g.offsets)+len(g.pending)+len(g.invited) == 0 && age(g.since) >= groupRetention {
			c.dissolve(g)
		}
		c.flush() // all groups together may be too much for one Append
	}
	for _, p := range inOrder(c.producers) {
		if len(p.pending) == 0 && age(p.used) >= producerRetention {
			delete(c.producers, p.id)
			c.erase(producerKey(p.id))
		}
		if len(c.entries) >= producersPerAppend {
			c.flush()
		}
	}
}

const producersPerAppend = 10_000
