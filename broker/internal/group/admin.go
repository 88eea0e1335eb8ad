package group

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

// groupType is what ListGroups calls every group here.
const groupType = "classic"

// List gives the groups that pass a ListGroups' filters.
func (c *Coordinator) List(req *kmsg.ListGroupsRequest) []kmsg.ListGroupsResponseGroup {
	passes := func(filter []string, value string) bool {
		return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return strings.EqualFold(strings.TrimSpace(f), value) })
	}
	if !passes(req.TypesFilter, groupType) {
		return nil
	}
	var wanted [stable + 1]bool
	for s := range stable + 1 {
		wanted[s] = passes(req.StatesFilter, s.String())
	}
	var out []kmsg.ListGroupsResponseGroup
	for _, g := range inOrder(c.groups) {
		if wanted[g.state] {
			out = append(out, kmsg.ListGroupsResponseGroup{Group: g.id, ProtocolType: g.protocolType, GroupState: g.state.String(), GroupType: groupType})
		}
	}
	return out
}

// Describe answers one group of a DescribeGroups. Only a stable group shows its protocol, and its
// members' metadata.
func (c *Coordinator) Describe(group string, version int16, done func(kmsg.DescribeGroupsResponseGroup)) {
	defer c.finish()
	resp := kmsg.NewDescribeGroupsResponseGroup()
	resp.Group = group
	unavailable := resp
	unavailable.ErrorCode = errNotAvailable
	if g := c.groups[group]; g != nil {
		g.describe(&resp)
	} else if resp.State = "Dead"; version >= 6 {
		resp.ErrorCode, resp.ErrorMessage = errGroupNotFound, new(fmt.Sprintf("Group %.*s not found.", maxName, group))
	}
	c.answer(func(replicated bool) {
		if !replicated {
			resp = unavailable
		}
		done(resp)
	})
}

func (g *group) describe(resp *kmsg.DescribeGroupsResponseGroup) {
	resp.State, resp.ProtocolType = g.state.String(), g.protocolType
	if g.state == stable {
		resp.Protocol = g.protocol
	}
	for _, m := range g.members {
		d := kmsg.DescribeGroupsResponseGroupMember{MemberID: m.id, InstanceID: m.instance, ClientID: m.client.ID, ClientHost: m.client.Host}
		if g.state == stable {
			d.ProtocolMetadata, _ = m.metadata(g.protocol)
		}
		d.MemberAssignment = m.assignment
		resp.Members = append(resp.Members, d)
	}
}

// Delete answers one group of a DeleteGroups.
func (c *Coordinator) Delete(group string, done func(code int16)) {
	defer c.finish()
	code := errNone
	switch g := c.groups[group]; {
	case g == nil:
		code = errGroupNotFound
	case g.state != empty:
		code = errNonEmptyGroup
	case !c.host.Writable():
		code = errNotAvailable
	default:
		c.dissolve(g)
	}
	c.answer(func(replicated bool) {
		if !replicated {
			code = errNotAvailable
		}
		done(code)
	})
}

// dissolve deletes an empty group with its offsets.
func (c *Coordinator) dissolve(g *group) {
	for _, id := range slices.Sorted(maps.Keys(g.invited)) {
		c.uninvite(g, id)
	}
	for _, at := range slices.Sorted(maps.Keys(g.pending)) {
		c.dropAll(g, at)
	}
	for _, o := range inOrder(g.offsets) {
		c.drop(o)
	}
	for _, key := range g.unerased {
		c.erase(key)
	}
	delete(c.groups, g.id)
	c.touch(g)
	c.erase(groupKey(g.id))
}

// dropAll deletes a partition's offset, and as in Kafka those that are pending.
func (c *Coordinator) dropAll(g *group, at place) {
	if o := g.offsets[at]; o != nil && c.bug(bugs.OffsetDeletionUnwritten) {
		c.forget(o)
		g.unerased = append(g.unerased, o.key())
	} else if o != nil {
		c.drop(o)
	}
	for _, o := range slices.Clone(g.pending[at]) {
		c.drop(o)
	}
}

// DeleteOffsets answers an OffsetDelete.
func (c *Coordinator) DeleteOffsets(req *kmsg.OffsetDeleteRequest, done func(*kmsg.OffsetDeleteResponse)) {
	if turnedAway(c, req, validGroupID(req.Group), done) {
		return
	}
	defer c.finish()
	g := c.groups[req.Group]
	switch {
	case g == nil:
		refuse(c, req, errGroupNotFound, done)
		return
	case g.state != empty && g.protocolType != consumerProtocol:
		refuse(c, req, errNonEmptyGroup, done)
		return
	}
	subscribed := g.subscriptions()
	resp := &kmsg.OffsetDeleteResponse{Version: req.Version}
	for _, t := range req.Topics {
		rt := kmsg.OffsetDeleteResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			code := errNone
			if _, exists := c.topics(t.Topic, p.Partition); !exists {
				code = errUnknownTopicOrPartition
			} else if subscribed(t.Topic) {
				code = errSubscribedToTopic
			} else {
				c.dropAll(g, placeOf(t.Topic, p.Partition))
			}
			rt.Partitions = append(rt.Partitions, kmsg.OffsetDeleteResponseTopicPartition{Partition: p.Partition, ErrorCode: code})
		}
		resp.Topics = append(resp.Topics, rt)
	}
	reply(c, req, resp, done)
}

// consumerProtocol is the protocol type whose metadata begin with a version and a list of topics.
const consumerProtocol = "consumer"

// subscriptions tells whether a member may be reading a topic. One whose metadata cannot be read
// may be reading any.
func (g *group) subscriptions() func(topic string) bool {
	topics := map[string]bool{}
	unknown := len(g.members) > 0 && g.protocolType != consumerProtocol
	for _, m := range g.members {
		for _, p := range m.protocols {
			r := kbin.Reader{Src: p.metadata}
			r.Int16()
			for n := r.ArrayLen(); n > 0 && r.Ok(); n-- {
				topics[r.String()] = true
			}
			unknown = unknown || !r.Ok()
		}
	}
	return func(topic string) bool { return unknown || topics[topic] }
}
