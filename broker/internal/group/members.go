package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/history"
)

// add puts a member into its group. It does not write it.
func (c *Coordinator) add(g *group, m *member) {
	m.size = sizeOfMember(g.id, m.id, &m.profile)
	g.members = append(g.members, m)
	c.members++
	c.memberBytes += m.size + len(m.assignment)
}

// update gives a member another id or profile, and writes it.
func (c *Coordinator) update(g *group, m *member, id string, p profile) {
	c.touch(g)
	if id != m.id && !m.fresh {
		c.erase(memberKey(g.id, m.id))
	}
	if id != m.id && g.leader == m.id {
		g.leader = id
		c.write(g.entry())
	}
	size := sizeOfMember(g.id, id, &p)
	c.memberBytes += size - m.size
	m.id, m.profile, m.size = id, p, size
	if !m.fresh {
		c.write(m.entry(g))
	}
}

// assign gives a member its share, and writes it.
func (c *Coordinator) assign(g *group, m *member, assignment []byte) {
	c.touch(g)
	c.memberBytes += len(assignment) - len(m.assignment)
	m.assignment = slices.Clone(assignment) // the request's frame is not kept alive
	if !c.bug(bugs.AssignmentNotStored) {
		c.write(m.entry(g))
	}
}

// remove takes a member out. The caller rebalances.
func (c *Coordinator) remove(g *group, m *member) {
	c.release(m, errUnknownMember)
	m.expiry.stop()
	g.members = slices.DeleteFunc(g.members, func(other *member) bool { return other == m })
	c.members--
	c.memberBytes -= m.size + len(m.assignment)
	if !m.fresh {
		c.erase(memberKey(g.id, m.id))
	}
}

// invite keeps an id for the client that is to come back with it.
func (c *Coordinator) invite(g *group, id string, session int32) {
	g.invited[id] = new(timer)
	c.members++
	c.set(g.invited[id], millis(session), func() {
		c.uninvite(g, id)
		c.completeIfAllJoined(g)
	})
}

func (c *Coordinator) uninvite(g *group, id string) {
	g.invited[id].stop()
	delete(g.invited, id)
	c.members--
}

// renewSession starts a member's session anew. It does not end while the member waits for an
// answer, since clients send no heartbeats meanwhile.
func (c *Coordinator) renewSession(g *group, m *member) {
	if m.fresh {
		return
	}
	c.set(&m.expiry, millis(m.session), func() {
		if m.joining != nil || m.syncing != nil || m.held > 0 {
			c.renewSession(g, m)
			return
		}
		g.lostMember = true
		c.expel(g, m, history.CauseSessionTimeout)
		c.rebalance(g)
	})
}

// heardFrom renews a member's session now, and again when this step's answers leave.
func (c *Coordinator) heardFrom(g *group, m *member) {
	c.renewSession(g, m)
	m.held, m.heard = m.held+1, c.host.Now()
	c.answer(func(bool) {
		m.held, m.heard = m.held-1, c.host.Now()
		if !c.closed && m.expiry.cancel != nil { // else it was removed
			c.renewSession(g, m)
		}
	})
}

// release refuses the requests that a member has parked.
func (c *Coordinator) release(m *member, code int16) {
	if m.joining != nil {
		c.answerJoin(m, joinAnswer(m.joining.version, m.id, code))
	}
	if m.syncing != nil {
		c.answerSync(m, syncAnswer(m.syncing.version, code))
	}
}

func (c *Coordinator) answerJoin(m *member, resp *kmsg.JoinGroupResponse) {
	reply(c, &kmsg.JoinGroupRequest{Version: resp.Version, MemberID: m.id}, resp, m.joining.done)
	m.joining = nil
}

func (c *Coordinator) answerSync(m *member, resp *kmsg.SyncGroupResponse) {
	reply(c, &kmsg.SyncGroupRequest{Version: resp.Version}, resp, m.syncing.done)
	m.syncing = nil
}

// Heartbeat answers a Heartbeat.
func (c *Coordinator) Heartbeat(req *kmsg.HeartbeatRequest, done func(*kmsg.HeartbeatResponse)) {
	defer c.finish()
	g := c.groups[req.Group]
	m, code := g.current(req.MemberID, req.InstanceID, req.Generation)
	if m != nil && validGroupID(req.Group) {
		m.heard = c.host.Now()
	}
	switch {
	case !validGroupID(req.Group):
		code = errInvalidGroupID
	case code == errNone:
		c.heardFrom(g, m)
		if g.state == preparing {
			code = errRebalanceInProgress
		}
	}
	reply(c, req, &kmsg.HeartbeatResponse{Version: req.Version, ErrorCode: code}, done)
}

// Leave answers a LeaveGroup.
func (c *Coordinator) Leave(req *kmsg.LeaveGroupRequest, done func(*kmsg.LeaveGroupResponse)) {
	if turnedAway(c, req, validGroupID(req.Group), done) {
		return
	}
	defer c.finish()
	leaving := req.Members
	if req.Version < 3 {
		leaving = []kmsg.LeaveGroupRequestMember{{MemberID: req.MemberID}}
	}
	g := c.groups[req.Group]
	resp := &kmsg.LeaveGroupResponse{Version: req.Version}
	removed := false
	for _, l := range leaving {
		m, code := g.identify(l.MemberID, l.InstanceID)
		switch {
		case code == errFencedInstance && l.MemberID == "": // an administrator names only the instance
			m, code = g.static(l.InstanceID), errNone
		case g != nil && g.invited[l.MemberID] != nil:
			c.uninvite(g, l.MemberID)
			code = errNone
		}
		if m != nil {
			c.expel(g, m, history.CauseLeft)
			removed = true
		}
		resp.Members = append(resp.Members, kmsg.LeaveGroupResponseMember{MemberID: l.MemberID, InstanceID: l.InstanceID, ErrorCode: code})
	}
	if removed {
		c.rebalance(g)
	} else if g != nil {
		c.completeIfAllJoined(g)
	}
	if req.Version < 3 {
		resp.ErrorCode, resp.Members = resp.Members[0].ErrorCode, nil
	}
	reply(c, req, resp, done)
}
