package groupinfo

import (
	"context"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

type coordinator kmsg.OffsetFetchResponseGroup

func (c coordinator) Request(_ context.Context, req kmsg.Request) (kmsg.Response, error) {
	if !req.(*kmsg.OffsetFetchRequest).RequireStable {
		return nil, kerr.InvalidRequest
	}
	return &kmsg.OffsetFetchResponse{Groups: []kmsg.OffsetFetchResponseGroup{kmsg.OffsetFetchResponseGroup(c)}}, nil
}

func TestAnOffsetWithAnErrorIsNotCaughtUp(t *testing.T) {
	orders := history.TopicInfo{Name: "orders", Partitions: 2}
	ends := []history.PartitionOffset{
		{TopicPartition: history.TopicPartition{Topic: "orders"}, Offset: 10},
		{TopicPartition: history.TopicPartition{Topic: "orders", Partition: 1}}, // empty
	}
	for _, tc := range []struct {
		offset           int64
		partition, group int16 // error codes
		want             string
	}{
		{10, 0, 0, "true []"},
		{9, 0, 0, "true [orders-0 at 9]"},
		{10, kerr.UnstableOffsetCommit.Code, 0, "false [orders-0 at -1]"},
		{10, 0, kerr.NotCoordinator.Code, "false [orders-0 at -1]"},
	} {
		got, whole := Committed(t.Context(), coordinator{ErrorCode: tc.group, Topics: []kmsg.OffsetFetchResponseGroupTopic{{
			Topic: "orders", Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{{Offset: tc.offset, ErrorCode: tc.partition}, {Partition: 1, Offset: -1}},
		}}}, "g", orders)
		if text := fmt.Sprint(whole, got.Behind(ends, nil)); text != tc.want {
			t.Errorf("%+v: %s", tc, text)
		}
	}
}
