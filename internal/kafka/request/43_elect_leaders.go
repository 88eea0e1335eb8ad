package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ElectLeaders makes the first replica of each partition its leader, if it is in sync (KIP-183).
// A partition that it leads already gets ELECTION_NOT_NEEDED.
//
//   - v1: unclean elections, and an error code for the whole response (KIP-460).

// ElectLeaders elects the preferred leaders of these partitions, which may be none.
func ElectLeaders(
	timeoutMillis int32, partitions ...history.TopicPartition,
) *kmsg.ElectLeadersRequest {
	req := ElectLeadersOfAll(timeoutMillis)
	req.Topics = []kmsg.ElectLeadersRequestTopic{} // nil would mean all
	for _, t := range numbersByTopic(partitions) {
		req.Topics = append(req.Topics, kmsg.ElectLeadersRequestTopic(t))
	}
	return req
}

// ElectLeadersOfAll elects the preferred leaders of all partitions. The response names only those
// that needed an election.
func ElectLeadersOfAll(timeoutMillis int32) *kmsg.ElectLeadersRequest {
	return &kmsg.ElectLeadersRequest{TimeoutMillis: timeoutMillis}
}

// Elected lists the partitions without an error code. The caller must check the code of the whole
// response.
func Elected(resp *kmsg.ElectLeadersResponse) []history.TopicPartition {
	var elected []history.TopicPartition
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if p.ErrorCode == 0 {
				partition := history.TopicPartition{Topic: t.Topic, Partition: p.Partition}
				elected = append(elected, partition)
			}
		}
	}
	return elected
}
