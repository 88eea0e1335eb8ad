package protocolrules

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type namedPartition struct {
	topic string
	index int32
}

// commitOfMembers is the version of OffsetCommit from which its generation may be a member epoch.
const commitOfMembers = 9

func (g *Groups) observeCommit(m *groupMember, req *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse) *Breach {
	codes := map[namedPartition]int16{}
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			codes[namedPartition{topic.Topic, p.Partition}] = p.ErrorCode
		}
	}
	expected := g.expectationOfCommit(m, req)
	for _, topic := range req.Topics {
		for _, p := range topic.Partitions {
			at := namedPartition{topic.Topic, p.Partition}
			code, hasCode := codes[at]
			switch {
			case !hasCode: // the version has topic ids
				return Undecided
			case code == kerr.UnknownTopicOrPartition.Code && int(p.Partition) >= g.topics[topic.Topic].Partitions:
				continue
			case code == kerr.UnknownTopicOrPartition.Code: // the coordinator may not know it yet
				return ifItLasts(expected.judge(kmsg.OffsetCommit, code))
			case code == 0:
				g.group(req.Group).offsets[at] = p.Offset
			}
			if breach := expected.judge(kmsg.OffsetCommit, code); breach != nil {
				return breach
			}
		}
	}
	return nil
}

func (g *Groups) expectationOfCommit(m *groupMember, req *kmsg.OffsetCommitRequest) expectation {
	isOfMember := m.id == req.MemberID && m.group == req.Group && m.protocol == consumerProtocol
	switch {
	case !isOfMember || req.Generation <= joinEpoch || req.Version < commitOfMembers:
		return eitherWay
	case m.state == Outside:
		return mustRefuse("former-member", "a member that has left")
	case m.state != Inside:
		return eitherWay
	case req.Generation > m.epoch:
		return mustRefuse("later-epoch", "a member with an epoch that it was not given")
	case req.Generation == m.epoch:
		return mustAccept("member", "a member with its current epoch")
	}
	return eitherWay // KIP-1251 lets an earlier epoch commit for a partition that has stayed
}

// judgeOffsets passes over topics that were deleted, as their offsets go some time later.
func (g *Groups) judgeOffsets(req *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) *Breach {
	for _, asked := range req.Groups {
		fetched := offsetsOf(asked.Group, resp)
		for at, committed := range g.group(asked.Group).offsets {
			topic, exists := g.topics[at.topic]
			offset, isFetched := fetched[at]
			isLasting := exists && !topic.Recreated
			if isLasting && asksFor(asked, at) && (!isFetched || offset != committed) {
				breach := wrongValue("OffsetFetch.Offset:of-member", wrongOffset,
					"OffsetFetch does not return the offset that a member has committed")
				breach.evenIfForgotten = true
				return breach
			}
		}
	}
	return nil
}

func offsetsOf(group string, resp *kmsg.OffsetFetchResponse) map[namedPartition]int64 {
	offsets := map[namedPartition]int64{}
	for _, fetched := range resp.Groups {
		if fetched.Group != group {
			continue
		}
		for _, topic := range fetched.Topics {
			for _, p := range topic.Partitions {
				offsets[namedPartition{topic.Topic, p.Partition}] = p.Offset
			}
		}
	}
	return offsets
}

func asksFor(asked kmsg.OffsetFetchRequestGroup, at namedPartition) bool {
	return asked.Topics == nil || slices.ContainsFunc(asked.Topics, func(topic kmsg.OffsetFetchRequestGroupTopic) bool {
		return topic.Topic == at.topic && slices.Contains(topic.Partitions, at.index)
	})
}

func (g *Groups) observeDeletions(resp *kmsg.DeleteGroupsResponse) *Breach {
	for _, deleted := range resp.Groups {
		for _, m := range g.membersOf(deleted.Group) {
			if m.state == Inside && m.protocol != classicProtocol {
				return mustRefuse("live-group", "a group with members").judge(kmsg.DeleteGroups, deleted.ErrorCode)
			}
		}
		if deleted.ErrorCode != 0 {
			continue
		}
		if len(g.membersOf(deleted.Group)) > 0 { // the server may have dropped them before
			return Undecided
		}
		delete(g.groups, deleted.Group)
	}
	return nil
}
