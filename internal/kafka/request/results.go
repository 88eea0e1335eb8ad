package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// PartitionResult is what a response says about one partition.
type PartitionResult[R any] struct {
	history.TopicPartition // its Topic is "" in the versions that name topics by ID
	Result                 R
}

// PartitionResults are the partitions of a response, in its order. A nil response has none.
type PartitionResults[R any] []PartitionResult[R]

// Sole returns the result of a request about one partition. It reports false if the response has
// no partition, or several.
func (all PartitionResults[R]) Sole() (R, bool) {
	if len(all) != 1 {
		var none R
		return none, false
	}
	return all[0].Result, true
}

// Of returns the first result for a partition. It reports false if the response has none.
func (all PartitionResults[R]) Of(partition history.TopicPartition) (R, bool) {
	for _, p := range all {
		if p.TopicPartition == partition {
			return p.Result, true
		}
	}
	var none R
	return none, false
}

func (all *PartitionResults[R]) add(topic string, partition int32, result R) {
	p := history.TopicPartition{Topic: topic, Partition: partition}
	*all = append(*all, PartitionResult[R]{p, result})
}

// orEmpty returns resp as a *R, or an empty R if the request got no response.
func orEmpty[R any](resp kmsg.Response) *R {
	if r, _ := any(resp).(*R); r != nil {
		return r
	}
	return new(R)
}
