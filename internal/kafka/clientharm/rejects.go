package clientharm

import "github.com/twmb/franz-go/pkg/kmsg"

// Rejected is the Path of a response for which JavaRejects gives a reason.
const Rejected = "Rejected"

// JavaRejects says what in a response makes the Java client throw, although franz-go reads it; ""
// if nothing does.
func JavaRejects(resp kmsg.Response) string {
	switch r := resp.(type) {
	case *kmsg.CreateTopicsResponse:
		return nullConfigs(r)
	case *kmsg.ProduceResponse:
		return earlyLeaderHint(r)
	}
	return ""
}

// nullConfigs follows KafkaAdminClient.getCreateTopicsCall, which reads the configs of each topic
// that has a number of partitions.
func nullConfigs(r *kmsg.CreateTopicsResponse) string {
	const firstWithConfigs = 5
	for _, t := range r.Topics {
		described := t.ErrorCode == 0 && t.ConfigErrorCode == 0 && t.NumPartitions != -1
		if r.Version >= firstWithConfigs && described && t.Configs == nil {
			return "null for the configs of a new topic"
		}
	}
	return ""
}

// earlyLeaderHint follows ProduceResponseData, which refuses a known tag in an older version.
func earlyLeaderHint(r *kmsg.ProduceResponse) string {
	const flexibleWithoutHint = 9
	none := kmsg.NewProduceResponseTopicPartitionCurrentLeader()
	for _, t := range r.Topics {
		for _, p := range t.Partitions {
			hints := p.CurrentLeader.LeaderID != none.LeaderID || p.CurrentLeader.LeaderEpoch != none.LeaderEpoch
			if r.Version == flexibleWithoutHint && hints {
				return "the tagged field CurrentLeader, which came with version 10"
			}
		}
	}
	return ""
}
