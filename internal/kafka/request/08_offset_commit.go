package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// OffsetCommit stores a group's offsets at its coordinator, each with the same metadata.
//
// Versions 2 to 4 have a retention time, 6 the leader epoch (KIP-320), and 7 the instance ID
// (KIP-345). Version 9 takes the member epoch of KIP-848, and 10 names topics by ID.
func OffsetCommit(
	by history.Membership, metadata *string, offsets ...history.PartitionOffset,
) *kmsg.OffsetCommitRequest {
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Generation = by.Group, by.Generation
	req.MemberID, req.InstanceID = by.Member, nullIfEmpty(by.Instance)
	for _, o := range offsets {
		AddToOffsetCommit(req, o.TopicPartition, o.Offset).Metadata = metadata
	}
	return req
}

// NonMember commits offsets from outside of a group, as a tool does. The group must be empty.
func NonMember(group string) history.Membership {
	return history.Membership{Group: group, Generation: -1}
}

// AddToOffsetCommit adds a partition's offset. It returns the new entry, in which the caller may
// set Metadata and LeaderEpoch.
func AddToOffsetCommit(
	req *kmsg.OffsetCommitRequest, p history.TopicPartition, offset int64,
) *kmsg.OffsetCommitRequestTopicPartition {
	if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
		req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{Topic: p.Topic})
	}
	entry := kmsg.NewOffsetCommitRequestTopicPartition()
	entry.Partition, entry.Offset = p.Partition, offset
	topic := &req.Topics[len(req.Topics)-1]
	topic.Partitions = append(topic.Partitions, entry)
	return &topic.Partitions[len(topic.Partitions)-1]
}
