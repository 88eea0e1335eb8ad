package request

import "github.com/twmb/franz-go/pkg/kmsg"

// DeleteTopics deletes topics. Like CreateTopics, it is for the controller.
//
//   - v3: a cluster that forbids deletion responds with TOPIC_DELETION_DISABLED. Older versions
//     get INVALID_REQUEST.
//   - v6: the topics move to another field, which has either a name or an id (KIP-516).

// DeleteTopics deletes topics by name, in any version.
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
