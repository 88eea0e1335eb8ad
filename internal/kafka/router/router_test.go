package router

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func TestLeaderOfSaysWhatAResponseLacks(t *testing.T) {
	partitions := []kmsg.MetadataResponseTopicPartition{{Partition: 1, Leader: 9}, {Partition: 0, Leader: 2}}
	resp := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("orders"), Partitions: partitions}}}
	r := Router{Brokers: []int32{1, 2}, ToAny: func(kmsg.Request) (kmsg.Response, error) { return resp, nil }}
	for at, want := range map[history.TopicPartition]error{
		{Topic: "orders", Partition: 0}: nil,
		{Topic: "orders", Partition: 1}: NotFound("no broker is in charge"),
		{Topic: "orders", Partition: 2}: NotFound("Metadata lacks the partition"),
		{Topic: "other", Partition: 0}:  NotFound("Metadata lacks the topic"),
	} {
		node, err := r.LeaderOf(at)
		if !errors.Is(err, want) || (err == nil && node != 2) {
			t.Errorf("%s: n%d, %v; want %v", at, node, err, want)
		}
	}
}
