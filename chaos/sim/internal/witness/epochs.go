package witness

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// epochAsked is a partition of an OffsetForLeaderEpoch, and its replica when the request came.
type epochAsked struct {
	history.TopicPartition
	epoch int32
	id    meta.PartitionID
	then  core.ReplicaState
}

func epochsAsked(c *core.Node, req *kmsg.OffsetForLeaderEpochRequest) (all []epochAsked) {
	for _, t := range req.Topics {
		for _, p := range t.Partitions {
			q := epochAsked{TopicPartition: history.TopicPartition{Topic: t.Topic, Partition: p.Partition}, epoch: p.LeaderEpoch}
			if known := c.Metadata().Topic(t.Topic); known != nil {
				q.id = meta.PartitionID{Topic: known.ID, Partition: p.Partition}
				q.then, _ = c.Replica(q.id)
			}
			all = append(all, q)
		}
	}
	return all
}

// toldEpochEnds puts each success beside the node's log.
func (n *Node) toldEpochEnds(c *core.Node, asked []epochAsked, resp *kmsg.OffsetForLeaderEpochResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			at := history.TopicPartition{Topic: t.Topic, Partition: a.Partition}
			i := slices.IndexFunc(asked, func(q epochAsked) bool { return q.TopicPartition == at })
			if i < 0 || a.ErrorCode != 0 {
				continue
			}
			q := &asked[i]
			now, _ := c.Replica(q.id)
			seen := &history.EpochEndSeen{
				Of: n.id, TopicPartition: at, LeaderEpoch: now.LeaderEpoch, Asked: q.epoch, Epoch: a.LeaderEpoch, Offset: a.EndOffset,
				Start: now.Start, EndBefore: q.then.End,
				Changed: !q.then.Leads || !now.Leads || q.then.LeaderEpoch != now.LeaderEpoch || q.then.Start != now.Start,
			}
			if p := n.w.topics[q.id.Topic].partition(a.Partition); p != nil && p.replicas[n.id] != nil {
				r := p.replicas[n.id]
				seen.End, seen.Epochs = r.end, around(within(slices.Clone(r.epochs), now.Start, r.end), q.epoch)
			}
			n.w.tell(seen)
		}
	}
}

// around are the last epoch up to one, and the first after it.
func around(epochs []history.EpochStart, epoch int32) []history.EpochStart {
	next := 0
	for next < len(epochs) && epochs[next].Epoch <= epoch {
		next++
	}
	return epochs[max(next-1, 0):min(next+1, len(epochs))]
}
