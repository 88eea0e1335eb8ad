package attempt

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
)

func groupOffset(topic string, partition int32, offset int64, metadata *string) history.GroupOffset {
	return history.GroupOffset{
		PartitionOffset: history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: topic, Partition: partition}, Offset: offset},
		Metadata:        text(metadata),
	}
}

// codes are the error codes of an answer, by partition.
type codes map[history.TopicPartition]int16

// recordCommit gives each offset its outcome. An answer that leaves a partition out says nothing
// about it.
func (x *exchange) recordCommit(kind history.Request, p *history.OffsetCommitOp, answer codes) {
	var all []int16
	for i := range p.Offsets {
		code, ok := answer[p.Offsets[i].TopicPartition]
		if !ok && x.answered {
			code = kerr.UnknownTopicOrPartition.Code
		}
		p.Offsets[i].Outcome, all = x.outcome(code), append(all, code)
	}
	x.record(kind, p, all...)
}

func (x *exchange) commit(req *kmsg.OffsetCommitRequest, resp *kmsg.OffsetCommitResponse) {
	p := &history.OffsetCommitOp{Membership: history.Membership{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation}}
	for _, t := range req.Topics {
		for _, o := range t.Partitions {
			p.Offsets = append(p.Offsets, groupOffset(x.site.topic(t.Topic, t.TopicID), o.Partition, o.Offset, o.Metadata))
		}
	}
	answer := codes{}
	for _, t := range resp.Topics {
		for _, o := range t.Partitions {
			answer[history.TopicPartition{Topic: x.site.topic(t.Topic, t.TopicID), Partition: o.Partition}] = o.ErrorCode
		}
	}
	x.recordCommit(history.RequestOffsetCommit, p, answer)
}

func (x *exchange) txnCommit(req *kmsg.TxnOffsetCommitRequest, resp *kmsg.TxnOffsetCommitResponse) {
	p := &history.OffsetCommitOp{
		Membership: history.Membership{Group: req.Group, Member: req.MemberID, Instance: text(req.InstanceID), Generation: req.Generation},
		Txn:        x.txn.id,
	}
	var asked []history.PartitionOffset
	for _, t := range req.Topics {
		for _, o := range t.Partitions {
			offset := groupOffset(x.site.topic(t.Topic, t.TopicID), o.Partition, o.Offset, o.Metadata)
			p.Offsets, asked = append(p.Offsets, offset), append(asked, offset.PartitionOffset)
		}
	}
	x.txn.offsets.Store(&asked)
	answer := codes{}
	for _, t := range resp.Topics {
		for _, o := range t.Partitions {
			answer[history.TopicPartition{Topic: x.site.topic(t.Topic, t.TopicID), Partition: o.Partition}] = o.ErrorCode
		}
	}
	x.recordCommit(history.RequestTxnOffsetCommit, p, answer)
}

// fetch records one operation for each group of the request.
func (x *exchange) fetch(req *kmsg.OffsetFetchRequest, resp *kmsg.OffsetFetchResponse) {
	groups := req.Groups
	if req.Version < 8 {
		groups = []kmsg.OffsetFetchRequestGroup{{Group: req.Group}}
		resp.Groups = []kmsg.OffsetFetchResponseGroup{request.SoleGroup(req.Group, resp)}
	}
	for _, g := range groups {
		p := &history.OffsetFetchOp{Group: g.Group, Stable: req.RequireStable, Final: x.Final}
		i := slices.IndexFunc(resp.Groups, func(a kmsg.OffsetFetchResponseGroup) bool { return a.Group == g.Group })
		if i < 0 {
			if !x.answered {
				x.record(history.RequestOffsetFetch, p)
			}
			continue
		}
		answer := resp.Groups[i]
		all := []int16{answer.ErrorCode}
		if answer.ErrorCode != 0 { // then the offsets are fillers
			answer.Topics = nil
		}
		for _, t := range answer.Topics {
			for _, o := range t.Partitions {
				offset := groupOffset(x.site.topic(t.Topic, t.TopicID), o.Partition, o.Offset, o.Metadata)
				offset.Outcome = x.outcome(o.ErrorCode)
				p.Offsets, all = append(p.Offsets, offset), append(all, o.ErrorCode)
			}
		}
		x.record(history.RequestOffsetFetch, p, all...)
	}
}
