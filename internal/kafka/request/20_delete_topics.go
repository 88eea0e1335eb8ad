package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteTopics asks the controller to delete topics by name.
//
// From version 3 on, a cluster that forbids deletion responds with TOPIC_DELETION_DISABLED instead
// of INVALID_REQUEST. Version 6 names the topics in another field (KIP-516).
func DeleteTopics(timeoutMillis int32, topics ...string) *kmsg.DeleteTopicsRequest {
	req := &kmsg.DeleteTopicsRequest{TimeoutMillis: timeoutMillis, TopicNames: topics}
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &name})
	}
	return req
}

// DeleteTopicByID deletes one incarnation of a topic. It needs version 6.
func DeleteTopicByID(timeoutMillis int32, id [16]byte) *kmsg.DeleteTopicsRequest {
	req := DeleteTopics(timeoutMillis)
	req.Topics = []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}
	return req
}
