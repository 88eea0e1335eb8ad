package families

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

// strayMembers sends the requests of members of all protocols to a few groups, with random bytes
// for subscriptions and assignments. They need not settle. But their coordinator must go on
// serving, and load its records again: the facts are the offsets of other groups.
func strayMembers(s *Session) family {
	// A join or a sync waits for no longer than this. The session is the shortest that Kafka allows.
	const rebalanceMillis, sessionMillis = 200, 6000
	const withRebalanceTimeout, withoutInvitation = 1, 3 // versions of JoinGroup
	// A group may refuse members of another protocol, so each protocol prefers one of its own.
	classic, mixed, share := s.names[0]+"1", s.names[0]+"2", s.names[0]+"3"
	latest := map[string]history.Membership{} // of the last member that each group has accepted
	remember := func(x exchange) []effect {
		if joined, is := x.resp.(*kmsg.JoinGroupResponse); is && joined.MemberID != "" { // also with MEMBER_ID_REQUIRED
			latest[x.group] = request.ReadJoinGroup(joined, x.group)
		}
		switch ack := x.ack.(type) {
		case *kmsg.ConsumerGroupHeartbeatResponse:
			latest[x.group] = history.Membership{Member: request.Text(ack.MemberID), Generation: ack.MemberEpoch}
		case *kmsg.ShareGroupHeartbeatResponse:
			latest[x.group] = history.Membership{Member: request.Text(ack.MemberID), Generation: ack.MemberEpoch}
		}
		return nil
	}
	member := drawn(func(d *drawing) any { return latest[d.group].Member })
	generation := drawn(func(d *drawing) any { return latest[d.group].Generation })
	subscription := drawn(func(d *drawing) any {
		readable := kmsg.ConsumerMemberMetadata{Version: int16(d.IntN(4)), Topics: []string{s.Topic}, UserData: d.freeBytes()}
		return d.orRandomBytes("Metadata", readable.AppendTo(nil))
	})
	assignment := drawn(func(d *drawing) any {
		topics := []kmsg.ConsumerMemberAssignmentTopic{{Topic: s.Topic, Partitions: []int32{d.partition}}}
		readable := kmsg.ConsumerMemberAssignment{Topics: topics, UserData: d.freeBytes()}
		return d.orRandomBytes("MemberAssignment", readable.AppendTo(nil))
	})
	ofHeartbeats := roles{
		"MemberID": drawn(func(d *drawing) any { return pick(d.Rand, []string{latest[d.group].Member, d.letters()}) }),
		"MemberEpoch": drawn(func(d *drawing) any {
			if d.last["MemberID"] != latest[d.group].Member {
				return 0
			}
			own := latest[d.group].Generation
			return pick(d.Rand, []int32{own, own, 0, request.LeaveEpoch, -2})
		}),
		"SubscribedTopicNames": oneOf(s.Topic),
		"SubscribedTopicRegex": oneOf(nil, nil, s.Topic+".*", ""),
		"ServerAssignor":       oneOf(nil, "uniform", "range"),
		"Topics":               oneOf(length(0)),
	}
	rows := []row{
		{key: kmsg.JoinGroup, oldest: withRebalanceTimeout, roles: roles{
			"MemberID": drawn(func(d *drawing) any {
				return pick(d.Rand, []string{"", latest[d.group].Member, latest[d.group].Member})
			}),
		}},
		{key: kmsg.SyncGroup},
		{key: kmsg.JoinGroup, oldest: withRebalanceTimeout, newest: withoutInvitation, roles: roles{"MemberID": oneOf("")}},
		{key: kmsg.Heartbeat},
		{key: kmsg.LeaveGroup},
		{key: kmsg.ConsumerGroupHeartbeat, roles: ofHeartbeats, groups: []string{mixed}},
		{key: kmsg.ShareGroupHeartbeat, roles: ofHeartbeats, groups: []string{share}},
		{key: kmsg.DescribeGroups},
		{key: kmsg.ConsumerGroupDescribe, groups: []string{mixed}},
		{key: kmsg.OffsetDelete},
		{key: kmsg.DeleteGroups},
	}
	for i := range rows {
		rows[i].to, rows[i].effects = toGroup, remember
		if rows[i].groups == nil {
			rows[i].groups = []string{classic, classic, mixed}
		}
	}
	return family{
		needs: kmsg.JoinGroup, describe: s.describeOffsets, routed: true,
		roles: roles{
			"SessionTimeoutMillis":   always(sessionMillis),
			"RebalanceTimeoutMillis": always(rebalanceMillis),
			"MemberID":               member,
			"Generation":             generation,
			"InstanceID":             oneOf(nil, nil, nil, "i1"),
			"ProtocolType":           oneOf("consumer"),
			"Protocols.Name":         oneOf("range"),
			"Protocol":               oneOf("range"),
			"Protocols.Metadata":     subscription,
			"MemberAssignment":       assignment,
		},
		rows: append(rows, s.commitRow()),
	}
}

// orRandomBytes makes the request odd if it replaces them: a server may read a consumer's bytes.
func (d *drawing) orRandomBytes(field string, readable []byte) []byte {
	if !d.oneIn(3) || d.isPlain {
		return readable
	}
	d.oddFields = append(d.oddFields, field)
	return d.freeBytes()
}
