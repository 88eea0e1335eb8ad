package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// ElectLeaders (key 43), versions 0 to 2: the preferred replica, Replicas[0], is to lead (KIP-183,
// KIP-460). It goes the way of every change of leader: one SetPartitionLeader, by the controller.
// An unclean election never elects anybody.

const (
	electPreferred int8 = 0
	electUnclean   int8 = 1
)

// electLeaders judges at a ReadIndex what exists, and who leads. Topics nil means all partitions.
// Then, as in Kafka, those that need no election are left out of the answer.
func (c *ctlCall) electLeaders(req *kmsg.ElectLeadersRequest) {
	resp := c.resp.(*kmsg.ElectLeadersResponse)
	elect, needed := c.electPreferred, func(p *meta.Partition) bool { return p.Leader != p.Replicas[0] }
	if req.ElectionType == electUnclean {
		elect, needed = c.refuseUnclean, func(p *meta.Partition) bool { return p.Leader == meta.NoLeader }
	}
	c.linearizable(func() {
		if req.Topics == nil {
			resp.Topics = c.n.toElect(needed)
		}
		for ti := range resp.Topics {
			t := &resp.Topics[ti]
			for pi := range t.Partitions {
				elect(c.n.state.Topic(t.Topic), &t.Partitions[pi])
			}
		}
	})
}

// toElect lays out the answer for all partitions that need an election.
func (n *Node) toElect(needed func(*meta.Partition) bool) (topics []kmsg.ElectLeadersResponseTopic) {
	for _, t := range n.state.Topics {
		a := kmsg.ElectLeadersResponseTopic{Topic: t.Name}
		for i := range t.Partitions {
			if needed(t.Partition(int32(i))) {
				add(&a.Partitions, kmsg.ElectLeadersResponseTopicPartition{Partition: int32(i)})
			}
		}
		if len(a.Partitions) > 0 {
			add(&topics, a)
		}
	}
	return topics
}

func (c *ctlCall) refuseUnclean(t *meta.Topic, a *kmsg.ElectLeadersResponseTopicPartition) {
	switch p := t.Partition(a.Partition); {
	case p == nil:
		c.fail(&a.ErrorCode, errUnknownTopicOrPartition)
	case p.Leader != meta.NoLeader:
		c.fail(&a.ErrorCode, errElectionNotNeeded)
		a.ErrorMessage = new("the partition has a leader")
	default:
		c.fail(&a.ErrorCode, errEligibleUnavailable)
		a.ErrorMessage = new("this broker has no unclean elections: start a replica that is in the ISR")
	}
}

// electPreferred has the preferred replica elected, unless it leads or cannot.
func (c *ctlCall) electPreferred(t *meta.Topic, a *kmsg.ElectLeadersResponseTopicPartition) {
	fail := func(code int16, why string) {
		c.fail(&a.ErrorCode, code)
		a.ErrorMessage = &why
	}
	p := t.Partition(a.Partition)
	if p == nil {
		c.fail(&a.ErrorCode, errUnknownTopicOrPartition)
		return
	}
	at, preferred := meta.Place{Topic: t, Partition: a.Partition}, p.Replicas[0]
	switch {
	case p.Leader == preferred:
		fail(errElectionNotNeeded, "the preferred replica leads")
	case !slices.Contains(p.ISR, preferred) || !c.n.replicaLive(preferred):
		fail(errPreferredUnavailable, "the preferred replica is not in sync, or its broker is not alive")
	case c.n.elector.under[at.ID()] || c.n.moving(at.ID()):
		fail(errPreferredUnavailable, "another election of this partition is under way: ask again")
	default:
		c.n.moveLeader(at, preferred, c.info, c.part(&a.ErrorCode, func(res meta.Result) {
			switch res.Refused {
			case "":
			case meta.UnknownTopic:
				a.ErrorCode = errUnknownTopicOrPartition
			default:
				fail(errPreferredUnavailable, "the partition has changed meanwhile, or one of its replicas hangs: ask again")
			}
		}))
	}
}
