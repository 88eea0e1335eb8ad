package groupinfo

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// Committed fetches a group's stable offsets. It returns those that came without an error, and
// whether that is all of them.
func Committed(ctx context.Context, franz kmsg.Requestor, group string, topics ...history.TopicInfo) (got client.Offsets, whole bool) {
	partitions := workload.Partitions(topics...) // unnamed ones without an offset would be left out
	resp, err := request.OffsetFetch(group, true, partitions...).RequestWith(ctx, franz)
	if err != nil || len(resp.Groups) != 1 || resp.Groups[0].ErrorCode != 0 {
		return nil, false
	}
	got = client.ReadOffsets(resp.Groups[0])
	return got, len(got) == len(partitions)
}

// Ends returns the high watermarks, nil if some partition does not tell its own.
func Ends(ctx context.Context, admin *kadm.Client, topics ...history.TopicInfo) (ends []history.PartitionOffset) {
	listed, _ := admin.ListEndOffsets(ctx, workload.TopicNames(topics...)...)
	for _, p := range workload.Partitions(topics...) {
		end, ok := listed.Lookup(p.Topic, p.Partition)
		if !ok || end.Err != nil || end.Offset < 0 {
			return nil
		}
		ends = append(ends, history.PartitionOffset{TopicPartition: p, Offset: end.Offset})
	}
	return ends
}

// RaiseStarts learns how far retention has deleted the topics.
func RaiseStarts(ctx context.Context, admin *kadm.Client, starts client.Offsets, topics ...history.TopicInfo) {
	for _, t := range topics {
		if t.KeepsAll() {
			continue
		}
		listed, _ := admin.ListStartOffsets(ctx, t.Name)
		listed.Each(func(o kadm.ListedOffset) {
			if o.Err == nil {
				starts.Raise(history.TopicPartition{Topic: o.Topic, Partition: o.Partition}, o.Offset)
			}
		})
	}
}
