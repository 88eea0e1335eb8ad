package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"

	"soak/broker/bugs"
)

// bug reports whether b is injected, and tells the host so. Ask last, where it changes a decision.
func (c *Coordinator) bug(b bugs.Bug) bool {
	if !c.host.Injected(b) {
		return false
	}
	c.host.Hit(b)
	return true
}

// Rewind is the bug stale-commit-loaded: each committed offset becomes that of its key's previous
// value. The bug counts as hit only when such an offset is fetched: most are overwritten before.
func (c *Coordinator) Rewind(previous map[string][]byte) {
	for _, g := range inOrder(c.groups) {
		for _, o := range inOrder(g.offsets) {
			value := kbin.Reader{Src: previous[string(o.key())]}
			topicID, before, epoch, metadata := value.Uuid(), value.Int64(), value.Int32(), value.CompactString()
			if value.Ok() && topicID == o.topicID {
				o.rewound = before != o.offset || metadata != o.metadata
				o.offset, o.leaderEpoch, o.metadata = before, epoch, metadata
			}
		}
	}
}

// shortenSession is the bug load-expires-members.
func (c *Coordinator) shortenSession(g *group, m *member) {
	if c.bug(bugs.LoadExpiresMembers) {
		c.set(&m.expiry, millis(m.session)/100, func() {
			c.remove(g, m)
			c.rebalance(g)
		})
	}
}

// overlooksMetadata is the bug resubscription-ignored.
func (c *Coordinator) overlooksMetadata(m *member, p *profile) bool {
	sameName := func(a, b protocol) bool { return a.name == b.name }
	return slices.EqualFunc(m.protocols, p.protocols, sameName) && c.bug(bugs.ResubscriptionIgnored)
}
