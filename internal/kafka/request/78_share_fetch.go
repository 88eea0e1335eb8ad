package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ShareFetch acquires records of a topic's partitions for a member of a share group, and carries
// its acknowledgements (KIP-932). It goes to the leader. The caller sets the limits and the wait.
//
// Version 1 came with Kafka 4.1. Version 2 has the acquire mode (KIP-1206).
func ShareFetch(
	session ShareSession, topicID [16]byte, partitions ...SharePartition,
) *kmsg.ShareFetchRequest {
	topic := kmsg.ShareFetchRequestTopic{TopicID: topicID}
	for _, p := range partitions {
		entry := kmsg.ShareFetchRequestTopicPartition{Partition: p.Partition}
		for _, batch := range p.AcknowledgementBatches {
			converted := kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch(batch)
			entry.AcknowledgementBatches = append(entry.AcknowledgementBatches, converted)
		}
		topic.Partitions = append(topic.Partitions, entry)
	}
	req := kmsg.NewPtrShareFetchRequest()
	req.GroupID, req.MemberID = &session.Group, &session.MemberID
	req.ShareSessionEpoch = session.Epoch
	req.Topics = []kmsg.ShareFetchRequestTopic{topic}
	return req
}

// ShareSession names a member's session with one broker.
type ShareSession struct {
	Group    string
	MemberID string
	Epoch    int32 // 0 opens the session, and -1 closes it
}

// ForgetInShareFetch takes partitions out of the share session.
func ForgetInShareFetch(req *kmsg.ShareFetchRequest, topicID [16]byte, partitions []int32) {
	forgotten := kmsg.ShareFetchRequestForgottenTopicsData{TopicID: topicID, Partitions: partitions}
	req.ForgottenTopicsData = append(req.ForgottenTopicsData, forgotten)
}
