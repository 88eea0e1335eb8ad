package actor

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

func TestAClientWithARackReadsFromThePreferredFollower(t *testing.T) {
	const leader, follower = 1, 2
	record := request.Batch{By: history.ProducerEpoch{ID: -1}, Records: []kmsg.Record{{Value: []byte("v")}}}.Encode()
	served := kmsg.FetchResponseTopicPartition{PreferredReadReplica: -1, HighWatermark: 1, RecordBatches: record}
	redirected := kmsg.FetchResponseTopicPartition{PreferredReadReplica: follower}
	trimmed := kmsg.FetchResponseTopicPartition{ErrorCode: kerr.OffsetOutOfRange.Code, LogStartOffset: 9}
	for name, c := range map[string]struct {
		responses []kmsg.FetchResponseTopicPartition
		asked     []int32
	}{
		"the leader serves":             {[]kmsg.FetchResponseTopicPartition{served}, []int32{leader}},
		"the follower serves":           {[]kmsg.FetchResponseTopicPartition{redirected, served}, []int32{leader, follower}},
		"the follower has lost a start": {[]kmsg.FetchResponseTopicPartition{redirected, trimmed, served}, []int32{leader, follower, leader}},
	} {
		b, p := newBench(t, 12), history.TopicPartition{Topic: "t"}
		b.Tick(int64(metadataAge))
		var got []Fetched
		b.do(func() {
			got = b.client.FetchNearby(b.client.AwaitLeader(p), []history.PartitionOffset{{TopicPartition: p}}, ReadUncommitted)
		})
		b.answer(b.last(1), &kmsg.MetadataResponse{
			Brokers: []kmsg.MetadataResponseBroker{{NodeID: leader, Rack: new("a")}, {NodeID: follower, Rack: new("b")}},
			Topics:  []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: []kmsg.MetadataResponseTopicPartition{{Leader: leader}}}},
		})
		var asked []int32
		for i, partition := range c.responses {
			fetch := b.last(2 + i)
			asked = append(asked, fetch.node)
			if hasRack := fetch.req.(*kmsg.FetchRequest).Rack != ""; hasRack != (i < 2) {
				t.Errorf("%s: fetch %d has a rack: %v", name, i, hasRack)
			}
			topic := kmsg.FetchResponseTopic{Topic: "t", Partitions: []kmsg.FetchResponseTopicPartition{partition}}
			b.answer(fetch, &kmsg.FetchResponse{Topics: []kmsg.FetchResponseTopic{topic}})
		}
		if !slices.Equal(asked, c.asked) || len(got) != 1 || got[0].Next != 1 {
			t.Errorf("%s: asked %v, and got %+v", name, asked, got)
		}
	}
}
