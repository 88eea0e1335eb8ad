package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/history"
)

// rebalance has all members join again, unless they are doing so.
func (c *Coordinator) rebalance(g *group) {
	was := g.state
	if was != preparing {
		for _, m := range g.members {
			if was == completing && len(m.assignment) > 0 { // it is two generations old by now
				c.assign(g, m, nil)
			}
			if m.syncing != nil {
				c.heardFrom(g, m)
				c.answerSync(m, syncAnswer(m.syncing.version, errRebalanceInProgress))
			}
		}
		c.enter(g, preparing)
		c.awaitJoins(g)
	}
	if was == empty { // the first member waits for nobody
		c.completeJoin(g)
	} else {
		c.completeIfAllJoined(g)
	}
}

func (c *Coordinator) awaitJoins(g *group) {
	c.set(&g.phase, g.rebalanceTimeout(), func() { c.completeJoin(g) })
}

func (c *Coordinator) completeIfAllJoined(g *group) {
	if g.state == preparing && len(g.invited) == 0 && !slices.ContainsFunc(g.members, func(m *member) bool { return m.joining == nil }) {
		c.completeJoin(g)
	}
}

// completeJoin begins the next generation. Members that have not joined are out, but for static
// ones: those stay until their sessions end.
func (c *Coordinator) completeJoin(g *group) {
	if g.lostMember && c.bug(bugs.ExpiredMemberAwaited) {
		return
	}
	for _, m := range slices.Clone(g.members) {
		if m.joining == nil && m.instance == nil {
			c.expel(g, m, history.CauseRebalanceTimeout)
		}
	}
	if len(g.members) == 0 {
		g.phase.stop()
		g.generation++
		g.protocol, g.leader = "", ""
		c.enter(g, empty)
		return
	}
	if leader := g.member(g.leader); leader == nil || leader.joining == nil {
		i := slices.IndexFunc(g.members, func(m *member) bool { return m.joining != nil })
		if i < 0 {
			c.awaitJoins(g)
			return
		}
		g.leader = g.members[i].id
	}
	g.generation++
	g.protocol = g.elect()
	c.enter(g, completing)
	for _, m := range g.members {
		if m.fresh {
			m.fresh = false
			c.write(m.entry(g))
		}
		m.owesSync = true
		if m.joining != nil {
			c.heardFrom(g, m)
			c.answerJoin(m, g.joined(m))
		}
	}
	c.awaitSyncs(g)
}

// awaitSyncs removes members that go on with heartbeats, but never ask for their assignments.
func (c *Coordinator) awaitSyncs(g *group) {
	c.set(&g.phase, g.rebalanceTimeout(), func() {
		before := len(g.members)
		for _, m := range slices.Clone(g.members) {
			if m.owesSync {
				c.expel(g, m, history.CauseSyncTimeout)
			}
		}
		if len(g.members) < before {
			c.rebalance(g)
		}
	})
}

// Sync answers a SyncGroup, once the leader has sent the assignments.
func (c *Coordinator) Sync(req *kmsg.SyncGroupRequest, done func(*kmsg.SyncGroupResponse)) {
	if turnedAway(c, req, validGroupID(req.Group), done) {
		return
	}
	defer c.finish()
	g := c.groups[req.Group]
	m, code := g.current(req.MemberID, req.InstanceID, req.Generation)
	switch {
	case req.Version >= 5 && (req.ProtocolType == nil || req.Protocol == nil):
		code = errInconsistentProtocol
	case code != errNone:
	case req.ProtocolType != nil && *req.ProtocolType != g.protocolType, req.Protocol != nil && *req.Protocol != g.protocol:
		code = errInconsistentProtocol
	case g.state == preparing:
		code = errRebalanceInProgress
	}
	if code != errNone {
		refuse(c, req, code, done)
		return
	}
	c.release(m, errRebalanceInProgress) // the client has given an earlier request up
	m.syncing, m.owesSync = &parked[*kmsg.SyncGroupResponse]{req.Version, done}, false
	switch {
	case g.state == stable:
		c.synced(g, m)
	case m.id == g.leader:
		c.distribute(g, req.GroupAssignment)
	case len(m.assignment) > 0 && c.bug(bugs.StaleAssignmentSynced):
		c.synced(g, m)
	}
}

// distribute makes a group stable with its leader's assignments. A member that is not named gets an
// empty one.
func (c *Coordinator) distribute(g *group, assignments []kmsg.SyncGroupRequestGroupAssignment) {
	shares := make(map[string][]byte, len(assignments))
	for _, a := range assignments {
		shares[a.MemberID] = a.MemberAssignment
	}
	size, before := 0, 0
	for _, m := range g.members {
		size, before = size+len(shares[m.id]), before+len(m.assignment)
	}
	if c.exceeds(size, maxGroupAssignments, "bytes of a group's assignments") || c.tooManyMemberBytes(size-before) {
		for _, m := range g.members {
			c.release(m, errUnknownServer) // as Kafka, when the group's record is too large
		}
		c.rebalance(g)
		return
	}
	c.enter(g, stable)
	for _, m := range g.members {
		c.assign(g, m, shares[m.id])
		if m.syncing != nil {
			c.synced(g, m)
		}
	}
}

// synced tells a syncing member its assignment.
func (c *Coordinator) synced(g *group, m *member) {
	resp := syncAnswer(m.syncing.version, errNone)
	resp.ProtocolType, resp.Protocol, resp.MemberAssignment = new(g.protocolType), new(g.protocol), m.assignment
	c.heardFrom(g, m)
	c.answerSync(m, resp)
}
