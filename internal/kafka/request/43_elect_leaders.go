package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// ElectLeaders makes the first replica the leader of each of these partitions, which may be none
// (KIP-183). The replica must be in sync. If it leads already, the code is ELECTION_NOT_NEEDED.
//
// Version 1 has unclean elections, and an error code for the whole response (KIP-460).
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
