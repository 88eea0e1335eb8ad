package recreate

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
)

// A group's offsets must go with their topic. The keeper commits one in each incarnation, with the
// topic id as its metadata, and asks for it in the next. Each request is sent once, and no step
// waits for it: the coordinator may be away for long.

// offsets asks which incarnation's offset the coordinator has, and then commits this one's.
func (k *keeper) offsets() {
	find := request.FindCoordinator(request.OfGroup, k.name)
	find.Version = 3
	resp, err := k.Ask(k.anyNode(), find, k.wait)
	found := request.Coordinator(resp)
	if err != nil || found.ErrorCode != 0 || !slices.Contains(k.Nodes, found.NodeID) {
		return
	}
	// A coordinator that has not heard of the deletion rightly keeps the offset.
	if known := lane.Describe(k, found.NodeID, k.wait, k.name); len(known) == 1 && known[0].TopicID == k.now.id {
		k.fetchOffset(found.NodeID)
		k.commitOffset(found.NodeID)
	}
}

func (k *keeper) fetchOffset(node int32) {
	req := request.OffsetFetch(k.name, false, history.TopicPartition{Topic: k.name})
	req.Version = 7
	op := lane.Begin(k, k.who, node)
	resp, err := k.Ask(node, req, k.wait)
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
	req, partition := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	req.Version, req.Group, req.Generation = 7, k.name, -1
	partition.Offset, partition.Metadata = 1, new(k.now.hex())
	req.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: k.name, Partitions: []kmsg.OffsetCommitRequestTopicPartition{partition}}}
	op := lane.Begin(k, k.who, node)
	resp, err := k.Ask(node, req, k.wait)
	got, _ := resp.(*kmsg.OffsetCommitResponse)
	if err == nil && len(got.Topics) == 1 && len(got.Topics[0].Partitions) == 1 && got.Topics[0].Partitions[0].ErrorCode == 0 {
		op.Outcome, op.Tagged = history.OK, history.Tag(&history.IncarnationOp{Topic: k.name, TopicID: k.now.hex(), Step: history.StepCommitOffset})
		lane.End(k, op)
	}
}
