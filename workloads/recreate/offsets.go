package recreate

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/lane"
)

// A group's offsets must go with their topic. The keeper commits one in each incarnation, with the
// topic id as its metadata, and asks for it in the next. Each request is sent once, and no step
// waits for it: the coordinator may be away for long.

// offsets asks which incarnation's offset the coordinator has, and then commits this one's.
func (k *keeper) offsets() {
	coordinator := &router.Coordinator{Key: k.name}
	if !k.FindCoordinator(coordinator) {
		return
	}
	// A coordinator that has not heard of the deletion rightly keeps the offset.
	if known := lane.Describe(k, coordinator.Node, k.ShortTimeout(), k.name); len(known) == 1 && known[0].TopicID == k.now.id {
		k.fetchOffset(coordinator.Node)
		k.commitOffset(coordinator.Node)
	}
}

func (k *keeper) fetchOffset(node int32) {
	req := versioned(request.OffsetFetch(k.name, false, history.TopicPartition{Topic: k.name}))
	op := lane.Begin(k, k.Name, node)
	resp, err := k.Ask(node, req, k.ShortTimeout())
	got, _ := resp.(*kmsg.OffsetFetchResponse)
	if err != nil || got.ErrorCode != 0 || len(got.Topics) != 1 || len(got.Topics[0].Partitions) != 1 {
		return
	}
	what := &history.IncarnationOp{Topic: k.name, TopicID: k.now.hex(), Step: history.StepFetchOffset}
	if p := got.Topics[0].Partitions[0]; p.Offset >= 0 && p.Metadata != nil {
		what.OffsetOf = *p.Metadata
	}
	op.Outcome, op.Tagged = history.OK, history.Tag(what)
	lane.End(k, op)
}

// commitOffset records only an acknowledged commit. Any other may arrive in a later incarnation.
func (k *keeper) commitOffset(node int32) {
	offset := history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: k.name}, Offset: 1}
	req := versioned(request.OffsetCommit(request.NonMember(k.name), new(k.now.hex()), offset))
	op := lane.Begin(k, k.Name, node)
	resp, err := k.Ask(node, req, k.ShortTimeout())
	got, _ := resp.(*kmsg.OffsetCommitResponse)
	if err == nil && len(got.Topics) == 1 && len(got.Topics[0].Partitions) == 1 && got.Topics[0].Partitions[0].ErrorCode == 0 {
		op.Outcome, op.Tagged = history.OK, history.Tag(&history.IncarnationOp{Topic: k.name, TopicID: k.now.hex(), Step: history.StepCommitOffset})
		lane.End(k, op)
	}
}
