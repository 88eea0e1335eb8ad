package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// DeleteRecords asks the partitions' leader to raise their log start offsets (KIP-107). The offset
// -1 stands for the high watermark. The leader waits for its followers until the timeout.
func DeleteRecords(timeoutMillis int32, before ...history.PartitionOffset) *kmsg.DeleteRecordsRequest {
	req := &kmsg.DeleteRecordsRequest{TimeoutMillis: timeoutMillis}
	for i, p := range before {
		if i == 0 || p.Topic != before[i-1].Topic {
			req.Topics = append(req.Topics, kmsg.DeleteRecordsRequestTopic{Topic: p.Topic})
		}
		entry := kmsg.DeleteRecordsRequestTopicPartition{Partition: p.Partition, Offset: p.Offset}
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, entry)
	}
	return req
}

// ReadDeleteRecords lists each partition's error code and new log start offset.
func ReadDeleteRecords(resp kmsg.Response) PartitionResults[kmsg.DeleteRecordsResponseTopicPartition] {
	var all PartitionResults[kmsg.DeleteRecordsResponseTopicPartition]
	for _, t := range orEmpty[kmsg.DeleteRecordsResponse](resp).Topics {
		for _, p := range t.Partitions {
			all.add(t.Topic, p.Partition, p)
		}
	}
	return all
}
