package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/group"
)

// Requests about groups go to their coordinator, broker/internal/group.

// dispatchGroup reports whether the request is about groups.
func (n *Node) dispatchGroup(rq *request) bool {
	switch req := rq.Req.(type) {
	case *kmsg.JoinGroupRequest:
		if c := n.groupsFor(rq, req.Group); c != nil && !n.ignoresJoin(req.Group) {
			c.Join(req, group.Client{ID: rq.ClientID, Host: rq.Host}, replier[*kmsg.JoinGroupResponse](n, rq))
		}
	case *kmsg.SyncGroupRequest:
		if c := n.groupsFor(rq, req.Group); c != nil {
			c.Sync(req, replier[*kmsg.SyncGroupResponse](n, rq))
		}
	case *kmsg.HeartbeatRequest:
		if c := n.groupsFor(rq, req.Group); c != nil {
			c.Heartbeat(req, replier[*kmsg.HeartbeatResponse](n, rq))
		}
	case *kmsg.LeaveGroupRequest:
		if c := n.groupsFor(rq, req.Group); c != nil {
			c.Leave(req, replier[*kmsg.LeaveGroupResponse](n, rq))
		}
	case *kmsg.OffsetCommitRequest:
		if c := n.groupsFor(rq, req.Group); c != nil {
			c.Commit(req, replier[*kmsg.OffsetCommitResponse](n, rq))
		}
	case *kmsg.OffsetDeleteRequest:
		if c := n.groupsFor(rq, req.Group); c != nil {
			c.DeleteOffsets(req, replier[*kmsg.OffsetDeleteResponse](n, rq))
		}
	case *kmsg.OffsetFetchRequest:
		n.onOffsetFetch(rq, req)
	case *kmsg.DescribeGroupsRequest:
		n.onDescribeGroups(rq, req)
	case *kmsg.DeleteGroupsRequest:
		n.onDeleteGroups(rq, req)
	case *kmsg.ListGroupsRequest:
		n.onListGroups(rq, req)
	default:
		return false
	}
	return true
}

func replier[R kmsg.Response](n *Node, rq *request) func(R) {
	return func(resp R) { n.reply(rq, resp) }
}

// groupsFor is a group's coordinator, or nil: then the request is answered.
func (n *Node) groupsFor(rq *request, id string) *group.Coordinator {
	s, code := n.shardOf(GroupsTopic, id)
	if code != errNone {
		n.reply(rq, group.Refuse(rq.Req, code))
		return nil
	}
	return s.groups
}

func (n *Node) onDescribeGroups(rq *request, req *kmsg.DescribeGroupsRequest) {
	resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
	resp.Groups = make([]kmsg.DescribeGroupsResponseGroup, len(req.Groups))
	one, asked := gather(len(req.Groups), func() { n.reply(rq, resp) }), askedFor{}
	for i, id := range req.Groups {
		done := func(a kmsg.DescribeGroupsResponseGroup) {
			resp.Groups[i] = a
			one()
		}
		if s, code := n.shardOnce(asked, GroupsTopic, id); code == errNone {
			s.groups.Describe(id, req.Version, done)
		} else {
			a := kmsg.NewDescribeGroupsResponseGroup()
			a.Group, a.ErrorCode = id, code
			done(a)
		}
	}
}

func (n *Node) onDeleteGroups(rq *request, req *kmsg.DeleteGroupsRequest) {
	resp := req.ResponseKind().(*kmsg.DeleteGroupsResponse)
	resp.Groups = make([]kmsg.DeleteGroupsResponseGroup, len(req.Groups))
	one := gather(len(req.Groups), func() { n.reply(rq, resp) })
	for i, id := range req.Groups {
		done := func(code int16) {
			resp.Groups[i] = kmsg.DeleteGroupsResponseGroup{Group: id, ErrorCode: code}
			one()
		}
		if s, code := n.shardOf(GroupsTopic, id); code == errNone {
			s.groups.Delete(id, done)
		} else {
			done(code)
		}
	}
}

func (n *Node) onListGroups(rq *request, req *kmsg.ListGroupsRequest) {
	resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
	shards, code := n.shardsOf(GroupsTopic)
	if resp.ErrorCode = code; code == errNone {
		for _, s := range shards {
			resp.Groups = append(resp.Groups, s.groups.List(req)...)
		}
	}
	n.reply(rq, resp)
}
