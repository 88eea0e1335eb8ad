// Package group is the coordinator of classic consumer groups and their offsets, for one partition
// of __consumer_offsets. It is pure: the core drives it, and gives it a journal.Host.
//
// Every request and timer is one step. It changes the state and queues answers. At its end what has
// changed is appended, and the answers leave when the log is replicated that far. So no client sees
// what a later coordinator may lack, and a callback may send the next request at once.
//
// Each done is called exactly once.
package group

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"soak/broker/internal/journal"
)

// Topics gives the id of a partition's topic.
type Topics func(topic string, partition int32) (id [16]byte, exists bool)

// Client is who sent a request.
type Client struct{ ID, Host string }

// Coordinator implements journal.Machine.
type Coordinator struct {
	host   journal.Host
	topics Topics

	groups    map[string]*group
	producers map[int64]*producer
	order     int64 // of the last offset that was appended
	closed    bool

	// What counts against the limits.
	members, memberBytes, offsetBytes int

	// What the current step has done.
	entries []journal.Entry
	answers []func(replicated bool)
	audit   audit
}

// New returns a coordinator that waits for Start.
func New(host journal.Host, topics Topics) *Coordinator {
	return &Coordinator{host: host, topics: topics, groups: map[string]*group{}, producers: map[int64]*producer{}}
}

// Start implements journal.Machine. Every member gets a whole session to find this coordinator.
func (c *Coordinator) Start(entries []journal.Entry) error {
	for _, e := range entries {
		if err := c.load(e); err != nil {
			return err
		}
		c.audit.touched = c.audit.touched[:0] // to load is no change
	}
	for _, g := range inOrder(c.groups) {
		for _, m := range g.members {
			m.owesSync, m.heard = g.state == completing, c.host.Now()
			c.renewSession(g, m)
			c.shortenSession(g, m)
		}
		switch g.state {
		case preparing:
			c.awaitJoins(g)
		case completing:
			c.awaitSyncs(g)
		}
	}
	c.sweepAfter(firstSweep)
	return nil
}

// Checkpoint implements journal.Machine.
func (c *Coordinator) Checkpoint() []journal.Entry {
	var out []journal.Entry
	for _, g := range inOrder(c.groups) {
		out = append(out, g.entry())
		for _, m := range g.members {
			if !m.fresh {
				out = append(out, m.entry(g))
			}
		}
		for _, o := range inOrder(g.offsets) {
			out = append(out, o.entry())
		}
	}
	for _, p := range inOrder(c.producers) {
		out = append(out, p.entry())
		for _, o := range inOrder(p.pending) {
			out = append(out, o.entry())
		}
	}
	slices.SortFunc(out, func(a, b journal.Entry) int { return bytes.Compare(a.Key, b.Key) })
	return out
}

// Close implements journal.Machine.
func (c *Coordinator) Close() {
	c.closed = true
	for _, g := range inOrder(c.groups) {
		for _, m := range g.members {
			c.release(m, errNotCoordinator)
		}
	}
	answers := c.answers
	c.answers = nil
	for _, answer := range answers {
		answer(true)
	}
}

// write adds to the one Append of this step.
func (c *Coordinator) write(e journal.Entry) { c.entries = append(c.entries, e) }

// erase writes the deletion of a key.
func (c *Coordinator) erase(key []byte) { c.write(journal.Entry{Key: key}) }

// answer queues an answer. It must be complete by now: the state moves on while it waits.
func (c *Coordinator) answer(f func(replicated bool)) { c.answers = append(c.answers, f) }

// flush appends what was written.
func (c *Coordinator) flush() {
	if entries := c.entries; len(entries) > 0 {
		c.entries = nil
		c.host.Append(entries...)
	}
	c.tellStep()
}

// finish ends a step.
func (c *Coordinator) finish() {
	answers := c.answers
	c.answers = nil
	c.flush()
	if len(answers) > 0 {
		c.host.Replicated(func(ok bool) {
			for _, answer := range answers {
				answer(ok)
			}
		})
	}
}

// timer is a step that may be due later.
type timer struct{ cancel func() }

func (t *timer) stop() {
	if t.cancel != nil {
		t.cancel()
		t.cancel = nil
	}
}

// set has step run after d, instead of what t was set to.
func (c *Coordinator) set(t *timer, d time.Duration, step func()) {
	t.stop()
	t.cancel = c.host.After(d, func() {
		t.cancel = nil
		step()
		c.finish()
	})
}

// inOrder lists a map's values by their keys.
func inOrder[K ~string | ~int64, V *group | *offset | *producer](m map[K]V) []V {
	out := make([]V, 0, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		out = append(out, m[k])
	}
	return out
}
