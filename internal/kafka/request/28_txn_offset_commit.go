package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// TxnOffsetCommit is OffsetCommit inside a transaction (KIP-98). It is for the group coordinator.
//
// Version 3 names the member, so that an old one is fenced (KIP-447). Version 5 adds the group to
// the transaction, without AddOffsetsToTxn (KIP-890).
func TxnOffsetCommit(
	transactionalID string, by history.ProducerEpoch, member history.Membership,
	metadata *string, offsets ...history.PartitionOffset,
) *kmsg.TxnOffsetCommitRequest {
	req := &kmsg.TxnOffsetCommitRequest{
		TransactionalID: transactionalID,
		ProducerID:      by.ID,
		ProducerEpoch:   by.Epoch,
		Group:           member.Group,
		Generation:      member.Generation,
		MemberID:        member.Member,
		InstanceID:      nullIfEmpty(member.Instance),
	}
	for i, o := range offsets {
		if i == 0 || o.Topic != offsets[i-1].Topic {
			req.Topics = append(req.Topics, kmsg.TxnOffsetCommitRequestTopic{Topic: o.Topic})
		}
		entry := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		entry.Partition, entry.Offset = o.Partition, o.Offset
		entry.Metadata = metadata
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, entry)
	}
	return req
}
