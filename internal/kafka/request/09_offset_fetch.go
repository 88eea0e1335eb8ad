package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// OffsetFetch asks a group's coordinator for the committed offsets of some partitions, or of all if
// none is named. With stable, an offset that an open transaction has changed gives an error.
//
// Version 2 can ask for all, 5 returns leader epochs, and 7 has stable (KIP-447). Version 8 takes
// several groups, in other fields (KIP-709). Version 10 names topics by ID.
func OffsetFetch(
	group string, stable bool, partitions ...history.TopicPartition,
) *kmsg.OffsetFetchRequest {
	req := &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}
	for _, t := range numbersByTopic(partitions) {
		req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic(t))
	}
	SetOffsetFetchGroups(req, group)
	return req
}

// SetOffsetFetchGroups makes versions from 8 on ask each of these groups for the request's
// partitions. Older versions still ask for req.Group alone.
func SetOffsetFetchGroups(req *kmsg.OffsetFetchRequest, groups ...string) {
	entry := kmsg.NewOffsetFetchRequestGroup()
	for _, t := range req.Topics {
		topic := kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions}
		entry.Topics = append(entry.Topics, topic)
	}
	req.Groups = nil
	for _, name := range groups {
		entry.Group = name
		req.Groups = append(req.Groups, entry)
	}
}

// SoleGroup converts a response of a version before 8, which does not name its group, to the form
// of later versions.
func SoleGroup(group string, resp *kmsg.OffsetFetchResponse) kmsg.OffsetFetchResponseGroup {
	converted := kmsg.OffsetFetchResponseGroup{Group: group, ErrorCode: resp.ErrorCode}
	for _, t := range resp.Topics {
		topic := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition(p))
		}
		converted.Topics = append(converted.Topics, topic)
	}
	return converted
}

// ReadOffsetFetch returns the first group of a response of any version.
func ReadOffsetFetch(resp kmsg.Response) kmsg.OffsetFetchResponseGroup {
	fetched := orEmpty[kmsg.OffsetFetchResponse](resp)
	if len(fetched.Groups) > 0 {
		return fetched.Groups[0]
	}
	return SoleGroup("", fetched)
}
