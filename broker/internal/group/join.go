package group

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Join answers a JoinGroup, usually when the group's next generation begins.
func (c *Coordinator) Join(req *kmsg.JoinGroupRequest, from Client, done func(*kmsg.JoinGroupResponse)) {
	if turnedAway(c, req, validGroupID(req.Group), done) {
		return
	}
	defer c.finish()
	switch code := c.join(req, from, done); {
	case code == errUnknownMember && c.groups[req.Group] == nil:
		reply(c, req, joinAnswer(req.Version, "", code), done)
	case code != errNone:
		refuse(c, req, code, done)
	}
}

// join returns the code of a refusal, or sees to the answer.
func (c *Coordinator) join(req *kmsg.JoinGroupRequest, from Client, done func(*kmsg.JoinGroupResponse)) int16 {
	if code := checkJoin(req); code != errNone {
		return code
	}
	g := c.groups[req.Group]
	switch {
	case g == nil && req.MemberID != "":
		return errUnknownMember
	case g == nil && c.noMoreGroups():
		return errGroupMaxSize
	case g == nil:
		g = c.create(req.Group)
	case !g.admits(req):
		return errInconsistentProtocol
	}

	p := profileOf(req, from)
	id := req.MemberID
	invited := g.invited[id] != nil && p.instance == nil
	var m *member // who it is, or whom it replaces
	switch {
	case id == "" && p.instance != nil:
		id, m = *p.instance+"-"+c.host.Unique(), g.static(p.instance)
	case id == "":
		id = p.client.ID + "-" + c.host.Unique()
	case !invited:
		var code int16
		if m, code = g.identify(id, p.instance); code != errNone {
			return code
		}
		p.instance = m.instance
	}
	if !c.hasRoom(g, m, invited, sizeOfMember(g.id, id, &p)) {
		return errGroupMaxSize
	}

	waiting := &parked[*kmsg.JoinGroupResponse]{req.Version, done}
	switch {
	case m != nil && req.MemberID == "":
		c.replace(g, m, id, p, waiting)
	case m != nil:
		c.rejoin(g, m, p, waiting)
	case req.MemberID == "" && p.instance == nil && req.Version >= 4:
		c.invite(g, id, p.session)
		reply(c, req, joinAnswer(req.Version, id, errMemberIDRequired), done)
	default:
		if invited {
			c.uninvite(g, id)
		}
		c.admit(g, &member{id: id, profile: p, fresh: true, joining: waiting}, req.ProtocolType)
	}
	return errNone
}

// checkJoin refuses what no group would take.
func checkJoin(req *kmsg.JoinGroupRequest) int16 {
	longName := func(p kmsg.JoinGroupRequestProtocol) bool { return len(p.Name) > maxName }
	switch session := millis(req.SessionTimeoutMillis); {
	case session < minSession || session > maxSession:
		return errInvalidSessionTimeout
	case req.ProtocolType == "" || len(req.Protocols) == 0:
		return errInconsistentProtocol
	case len(req.ProtocolType) > maxName, len(req.Protocols) > maxProtocols, slices.ContainsFunc(req.Protocols, longName),
		req.InstanceID != nil && len(*req.InstanceID) > maxName:
		return errInvalidRequest
	}
	return errNone
}

// admits reports whether a request has a protocol that all members speak.
func (g *group) admits(req *kmsg.JoinGroupRequest) bool {
	return len(g.members) == 0 || req.ProtocolType == g.protocolType &&
		slices.ContainsFunc(req.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool { return g.allSpeak(p.Name) })
}

func profileOf(req *kmsg.JoinGroupRequest, from Client) profile {
	from.ID = from.ID[:min(len(from.ID), maxClientID)]
	p := profile{instance: req.InstanceID, client: from, session: req.SessionTimeoutMillis, rebalance: req.RebalanceTimeoutMillis}
	if req.Version == 0 || p.rebalance <= 0 {
		p.rebalance = p.session
	}
	for _, q := range req.Protocols {
		p.protocols = append(p.protocols, protocol{q.Name, slices.Clone(q.Metadata)})
	}
	return p
}

// hasRoom reports whether a member of size bytes fits, instead of old if that is not nil.
func (c *Coordinator) hasRoom(g *group, old *member, invited bool, size int) bool {
	if old != nil {
		size -= old.size
	} else if !invited && (c.exceeds(len(g.members)+len(g.invited)+1, maxGroupMembers, "members of a group") ||
		c.exceeds(c.members+1, maxMembers, "members of a coordinator")) {
		return false
	}
	inGroup := size
	for _, m := range g.members {
		inGroup += m.size
	}
	return !c.exceeds(inGroup, maxGroupMetadata, "bytes of a group's members") && !c.tooManyMemberBytes(size)
}

// admit adds a new member.
func (c *Coordinator) admit(g *group, m *member, protocolType string) {
	if len(g.members) == 0 {
		g.protocolType = protocolType
		c.write(g.entry())
	}
	c.add(g, m)
	c.because(m.id, history.CauseJoined)
	c.set(&m.expiry, firstJoinTimeout, func() {
		c.expel(g, m, history.CauseFirstJoinTimeout)
		c.rebalance(g)
	})
	c.rebalance(g)
}

// rejoin handles the JoinGroup of a member. One that has nothing new to say has only missed its
// answer. But the leader of a stable group joins to have partitions assigned anew.
func (c *Coordinator) rejoin(g *group, m *member, p profile, waiting *parked[*kmsg.JoinGroupResponse]) {
	if m.joining != nil {
		c.release(m, errRebalanceInProgress) // the client has given that request up
	}
	m.joining = waiting
	if (g.state == completing || g.state == stable && m.id != g.leader) && (m.sameProtocols(&p) || c.overlooksMetadata(m, &p)) {
		c.heardFrom(g, m)
		c.answerJoin(m, g.joined(m))
		return
	}
	c.update(g, m, m.id, p)
	c.because(m.id, history.CauseRejoined)
	c.rebalance(g)
}

// replace gives a static member's place to its next incarnation, and fences the last. A stable
// group goes on without a rebalance, unless it would now choose another protocol.
func (c *Coordinator) replace(g *group, m *member, id string, p profile, waiting *parked[*kmsg.JoinGroupResponse]) {
	c.release(m, errFencedInstance)
	leader := g.leader
	c.update(g, m, id, p)
	c.because(m.id, history.CauseReplaced)
	m.joining = waiting
	if g.state != stable || g.elect() != g.protocol {
		c.rebalance(g)
		return
	}
	resp := g.joined(m)
	if waiting.version >= 9 {
		resp.SkipAssignment = m.id == g.leader
	} else { // it must not take itself for the leader: nobody would get its assignments
		resp.LeaderID, resp.Members = leader, nil
	}
	c.heardFrom(g, m)
	c.answerJoin(m, resp)
}

// joined is the answer that tells a joining member the generation.
func (g *group) joined(m *member) *kmsg.JoinGroupResponse {
	resp := joinAnswer(m.joining.version, m.id, errNone)
	resp.Generation, resp.LeaderID = g.generation, g.leader
	resp.ProtocolType, resp.Protocol = new(g.protocolType), new(g.protocol)
	if m.id == g.leader {
		for _, other := range g.members {
			metadata, _ := other.metadata(g.protocol)
			resp.Members = append(resp.Members, kmsg.JoinGroupResponseMember{MemberID: other.id, InstanceID: other.instance, ProtocolMetadata: metadata})
		}
	}
	return resp
}
