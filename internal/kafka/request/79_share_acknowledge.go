package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ShareAcknowledge accepts, releases or rejects records that ShareFetch acquired (KIP-932). Without
// partitions it only moves or closes the session. Version 1 came with Kafka 4.1.
func ShareAcknowledge(
	session ShareSession, topicID [16]byte, partitions ...SharePartition,
) *kmsg.ShareAcknowledgeRequest {
	req := kmsg.NewPtrShareAcknowledgeRequest()
	req.GroupID, req.MemberID = &session.Group, &session.MemberID
	req.ShareSessionEpoch = session.Epoch
	if len(partitions) > 0 {
		req.Topics = []kmsg.ShareAcknowledgeRequestTopic{{TopicID: topicID, Partitions: partitions}}
	}
	return req
}

// SharePartition is a Partition with its AcknowledgementBatches, which may be none.
type SharePartition = kmsg.ShareAcknowledgeRequestTopicPartition

// AcknowledgementBatch has one type of acknowledgement for each of its offsets, or one for all.
type AcknowledgementBatch = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch
