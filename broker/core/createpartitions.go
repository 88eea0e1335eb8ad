package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// CreatePartitions (key 37), versions 0 to 3 (KIP-195): topics get more partitions, placed as those of a new topic are, with as many replicas as the
// topic's first partition has. A count that is not more than there are is refused with INVALID_PARTITIONS.

// createPartitions judges at a ReadIndex what the topics are like. The command holds for that
// number of partitions alone.
func (c *ctlCall) createPartitions(req *kmsg.CreatePartitionsRequest) {
	resp := c.resp.(*kmsg.CreatePartitionsResponse)
	c.linearizable(func() {
		for i := range req.Topics {
			a := &resp.Topics[i]
			grow, code, why := c.n.moreFor(req, &req.Topics[i])
			if code != errNone {
				c.fail(&a.ErrorCode, code)
				if why != "" {
					a.ErrorMessage = &why
				}
				continue
			}
			if req.ValidateOnly {
				continue
			}
			c.propose(grow, &a.ErrorCode, func(res meta.Result) {
				switch res.Refused {
				case "":
				case meta.UnknownTopic:
					a.ErrorCode = errUnknownTopicOrPartition
				default:
					why := "the topic has got partitions meanwhile: ask again"
					a.ErrorCode, a.ErrorMessage = errInvalidPartitions, &why
				}
			})
		}
	})
}

// moreFor places the partitions that a topic is to get, or says why it gets none.
func (n *Node) moreFor(req *kmsg.CreatePartitionsRequest, q *kmsg.CreatePartitionsRequestTopic) (grow *meta.AddPartitions, code int16, why string) {
	named := 0
	for i := range req.Topics {
		if req.Topics[i].Topic == q.Topic {
			named++
		}
	}
	t := n.state.Topic(q.Topic)
	switch {
	case named > 1:
		return nil, errInvalidRequest, "the request names the topic twice"
	case !validTopicName(q.Topic) || internalTopic(q.Topic):
		return nil, errInvalidTopic, unchangeable(q.Topic)
	case t == nil:
		return nil, errUnknownTopicOrPartition, ""
	case int(q.Count) <= len(t.Partitions):
		return nil, errInvalidPartitions, "the topic has as many partitions already, and none is ever taken away"
	case q.Count > maxPartitionsOfTopic:
		return nil, errInvalidPartitions, "partitions must be 1 to 1000"
	}
	nt := newTopic{name: t.Name, partitions: q.Count - int32(len(t.Partitions)), replication: len(t.Partitions[0].Replicas)}
	if q.Assignment != nil {
		if len(q.Assignment) != int(nt.partitions) {
			return nil, errInvalidAssignment, "replica assignments must be as many as the partitions that are new"
		}
		for _, a := range q.Assignment {
			if len(a.Replicas) != nt.replication {
				return nil, errInvalidAssignment, "a partition must have as many replicas as the topic's others"
			}
			if why := n.badReplicas(a.Replicas); why != "" {
				return nil, errInvalidAssignment, why
			}
			nt.assignment = append(nt.assignment, slices.Clone(a.Replicas))
		}
	}
	grow = &meta.AddPartitions{Topic: t.ID, Name: t.Name, From: int32(len(t.Partitions))}
	grow.Partitions, code = n.place(nt)
	return grow, code, ""
}
