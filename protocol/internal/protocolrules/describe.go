package protocolrules

import (
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// describedGroup is an entry of ConsumerGroupDescribe or ShareGroupDescribe.
type describedGroup struct {
	name, state string
	code        int16
	members     map[string]describedMember // by id
}

type describedMember struct {
	epoch    int32
	instance string
	subscription
	assigned partitionSet
}

func readDescriptions(resp kmsg.Response) []describedGroup {
	var all []describedGroup
	switch resp := resp.(type) {
	case *kmsg.ConsumerGroupDescribeResponse:
		for _, g := range resp.Groups {
			members := map[string]describedMember{}
			for _, m := range g.Members {
				members[m.MemberID] = readConsumer(m)
			}
			all = append(all, describedGroup{g.Group, g.State, g.ErrorCode, members})
		}
	case *kmsg.ShareGroupDescribeResponse:
		for _, g := range resp.Groups {
			members := map[string]describedMember{}
			for _, m := range g.Members {
				members[m.MemberID] = readShareMember(m)
			}
			all = append(all, describedGroup{g.GroupID, g.GroupState, g.ErrorCode, members})
		}
	}
	return all
}

func readConsumer(m kmsg.ConsumerGroupDescribeResponseGroupMember) describedMember {
	d := describedMember{epoch: m.MemberEpoch, instance: request.Text(m.InstanceID), assigned: partitionSet{}}
	d.topics = slices.Sorted(slices.Values(m.SubscribedTopics))
	d.regex = request.Text(m.SubscribedTopicRegex)
	for _, topic := range m.Assignment.TopicPartitions {
		d.assigned.add(topic.TopicID, topic.Partitions)
	}
	return d
}

func readShareMember(m kmsg.ShareGroupDescribeResponseGroupMember) describedMember {
	d := describedMember{epoch: m.MemberEpoch, assigned: partitionSet{}}
	d.topics = slices.Sorted(slices.Values(m.SubscribedTopicNames))
	for _, topic := range m.Assignment.TopicPartitions {
		d.assigned.add(topic.TopicID, topic.Partitions)
	}
	return d
}

// judgeDescriptions wants one entry for each group that was asked for, with its live members.
func (g *Groups) judgeDescriptions(key kmsg.Key, asked []string, described []describedGroup) *Breach {
	var names []string
	for _, d := range described {
		names = append(names, d.name)
	}
	slices.Sort(names)
	asked = slices.Sorted(slices.Values(asked))
	namesOneTwice := len(slices.Compact(slices.Clone(asked))) < len(asked)
	if !namesOneTwice && !slices.Equal(names, asked) {
		return wrongValue(key.Name()+".Groups:count", misleadsTool,
			"%s has %d entries, and not one for each of the %d groups that were asked for", key.Name(), len(names), len(asked))
	}
	protocol := consumerProtocol
	if key == kmsg.ShareGroupDescribe {
		protocol = shareProtocol
	}
	for _, d := range described {
		for _, m := range g.membersOf(d.name) {
			if m.state != Inside || m.protocol != protocol {
				continue
			}
			if breach := mustAccept("live-group", "a group with members").judge(key, d.code); breach != nil {
				return breach
			}
			if _, listed := d.members[m.id]; !listed {
				return ifItLasts(wrongValue(key.Name()+".Members:missing", misleadsTool,
					"%s leaves out the member %s", key.Name(), m.name))
			}
		}
	}
	return nil
}

// describeRequest is nil if the server may have made the group a classic one.
func (g *Groups) describeRequest(group string) kmsg.Request {
	isNewer := func(m *groupMember) bool { return m.protocol != classicProtocol }
	switch {
	case !slices.ContainsFunc(g.membersOf(group), isNewer):
		return nil
	case g.group(group).isShare:
		return request.ShareGroupDescribe(group)
	}
	return request.ConsumerGroupDescribe(group)
}

// judgeSettledDescription wants the description of a settled group to say what its heartbeats say.
func (g *Groups) judgeSettledDescription(group string) *Breach {
	req := g.describeRequest(group)
	if req == nil {
		return nil
	}
	resp, key := g.coordinator.Ask(group, req), kmsg.Key(req.Key())
	if resp == nil {
		return Unserved(key)
	}
	described := readDescriptions(resp)
	if breach := g.judgeDescriptions(key, []string{group}, described); breach != nil {
		return breach
	}
	switch state := described[0].state; strings.ToLower(state) { // clients ignore the case
	case "stable":
	case "assigning", "reconciling", "preparingrebalance", "completingrebalance":
		return ifItLasts(wrongValue(endlessRebalance, notRead,
			"a group stays in the state %s, although its members heartbeat and revoke", state))
	default:
		return ifItLasts(wrongValue(key.Name()+".State", misleadsTool,
			"%s of a settled group: its state is %q instead of Stable", key.Name(), state))
	}
	field := disagreement(described[0], g.membersOf(group))
	if field == "" {
		return nil
	}
	return ifItLasts(wrongValue(key.Name()+"."+field, misleadsTool,
		"%s of a settled group: %s is not what the heartbeats say", key.Name(), field))
}

// disagreement names the first field in which a description is not that of these members.
func disagreement(d describedGroup, members []*groupMember) string {
	if len(d.members) != len(members) {
		return "Members"
	}
	for _, m := range members {
		described, listed := d.members[m.id]
		switch {
		case !listed:
			return "Members"
		case described.epoch != m.epoch:
			return "MemberEpoch"
		case described.instance != m.instance:
			return "InstanceID"
		case !slices.Equal(described.topics, m.topics) || described.regex != m.regex:
			return "SubscribedTopics"
		case !maps.Equal(described.assigned, m.assigned):
			return "Assignment"
		}
	}
	return ""
}
