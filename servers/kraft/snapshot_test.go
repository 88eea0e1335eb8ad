package kraft

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/partlog/batch/batchtest"
	"soak/history"
	"soak/internal/kafka/request"
)

// snapshotPiece answers a FetchSnapshot request with 50 bytes at most.
func (c *controller) snapshotPiece(version int16, body []byte) kmsg.Response {
	req := kmsg.NewPtrFetchSnapshotRequest()
	req.SetVersion(version)
	if err := req.ReadFrom(body); err != nil {
		panic(err)
	}
	all, from := *c.snapshot.Load(), req.Topics[0].Partitions[0].Position
	p := kmsg.NewFetchSnapshotResponseTopicPartition()
	p.Size, p.Position, p.Bytes = int64(len(all)), from, all[from:min(from+50, int64(len(all)))]
	resp := kmsg.NewPtrFetchSnapshotResponse()
	resp.SetVersion(version)
	resp.Topics = []kmsg.FetchSnapshotResponseTopic{{Topic: request.MetadataTopic, Partitions: []kmsg.FetchSnapshotResponseTopicPartition{p}}}
	return resp
}

func batchOf(offset int64, records ...[]byte) []byte {
	var values []string
	for _, r := range records {
		values = append(values, string(r))
	}
	return batchtest.Make(offset, 1, values...)
}

// inEpoch is a partition as a snapshot has it, with leader epoch and partition epoch alike.
func inEpoch(id topicID, number, leader, epoch int32) []byte {
	b := created(id, number, leader, leader)
	epochs := len(b) - (8 + 1 + 3*16 + 1)
	copy(b[epochs:], kbin.AppendInt32(kbin.AppendInt32(nil, epoch), epoch))
	return b
}

func TestASnapshotStandsForTheEntriesThatWereDropped(t *testing.T) {
	quiet, old, anew := topicID{2}, topicID{3}, topicID{4}
	c := startController(t, func(asked *kmsg.FetchRequestTopicPartition, with *kmsg.FetchResponseTopicPartition) {
		with.CurrentLeader.LeaderEpoch, with.HighWatermark = 1, 21
		switch asked.FetchOffset {
		case 0:
			with.RecordBatches = batchOf(0, topic("orders", orders), created(orders, 0, 1, 1), created(orders, 1, 1, 1),
				topic("quiet", quiet), created(quiet, 0, 1, 1), topic("again", old), created(old, 0, 1, 1))
		case 20:
			with.RecordBatches = batchOf(20, changed(orders, 1, map[uint32][]byte{1: kbin.AppendInt32(nil, 3)}))
		default:
			with.SnapshotID.EndOffset, with.SnapshotID.Epoch = 20, 1
		}
	})
	c.snapshot.Store(new(batchOf(0, topic("again", anew), inEpoch(anew, 0, 3, 1), topic("quiet", quiet), created(quiet, 0, 1, 1),
		topic("orders", orders), created(orders, 0, 1, 1), inEpoch(orders, 1, 2, 4))))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var got []string
	Follow(ctx, Config{Controllers: []string{c.Addr().String()}, Logf: t.Errorf, Committed: func(a *history.Apply) {
		for _, p := range a.Changes {
			if a.Index > 6 {
				got = append(got, fmt.Sprintf("%d %s %s-%d n%d epoch %d", a.Index, a.Command, p.Topic, p.Partition, p.Leader, p.LeaderEpoch))
			}
		}
		if a.Index == 20 {
			cancel()
		}
	}})
	want := []string{
		"17 delete_topic again-0 n1 epoch 0", "18 create_topic again-0 n3 epoch 1",
		"19 alter_partition orders-1 n2 epoch 4", "20 alter_partition orders-1 n3 epoch 5",
	}
	if !slices.Equal(got, want) {
		t.Errorf("after the first batch came\n%q, want\n%q", got, want)
	}
}

func FuzzSnapshot(f *testing.F) {
	f.Add(batchOf(0, topic("orders", orders), inEpoch(orders, 0, 2, 4)))
	f.Add([]byte("no batch"))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := stateOf(data)
		if err == nil && len(s.until(s)) > 0 {
			t.Error("a state differs from itself")
		}
	})
}
