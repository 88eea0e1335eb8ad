package core

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// clusterID is what every cluster is called.
const clusterID = "soak"

// onMetadata answers Metadata v0 to v13 from linearizable state, creating missing topics where the client allows it. What is not
// confirmed in time is not answered: before v13 the protocol has no error for it, so the connection is closed.
func (n *Node) onMetadata(rq *request, req *kmsg.MetadataRequest) {
	n.confirmedRead(rq, func(code int16, _ uint64) {
		missing := n.missingTopics(req)
		switch {
		case code != errNone && req.Version < 13:
			n.closeConn(rq)
		case code != errNone:
			resp := req.ResponseKind().(*kmsg.MetadataResponse)
			resp.ErrorCode = code
			n.reply(rq, resp)
		case len(missing) == 0:
			n.replyMetadata(rq, req, nil)
		default:
			n.autoCreate(slices.Sorted(maps.Keys(missing)), "auto_create_metadata", rq.Op, func() { n.replyMetadata(rq, req, missing) })
		}
	})
}

func (n *Node) missingTopics(req *kmsg.MetadataRequest) map[string]bool {
	if !n.cfg.AutoCreate || req.Version >= 4 && !req.AllowAutoTopicCreation {
		return nil
	}
	missing := map[string]bool{}
	for _, t := range req.Topics {
		if t.Topic != nil && n.state.Topic(*t.Topic) == nil && validTopicName(*t.Topic) && !internalTopic(*t.Topic) {
			missing[*t.Topic] = true
		}
	}
	return missing
}

// replyMetadata answers from the applied state. Topics in tried were to be created: if they are still missing, they may be on their way.
func (n *Node) replyMetadata(rq *request, req *kmsg.MetadataRequest, tried map[string]bool) {
	resp := req.ResponseKind().(*kmsg.MetadataResponse)
	for _, b := range n.livingBrokers() {
		rb := kmsg.NewMetadataResponseBroker()
		rb.NodeID, rb.Host, rb.Port = b.ID, b.Host, b.Port
		resp.Brokers = append(resp.Brokers, rb)
	}
	resp.ClusterID = kmsg.StringPtr(clusterID)
	resp.ControllerID = -1
	if leader, known, _ := n.LeaderStatus(); known {
		resp.ControllerID = leader
	}
	unlisted := slices.Clip(n.unlisted())
	for _, id := range n.cfg.Peers {
		if n.state.Broker(id) == nil { // it has never registered, so the response has no address of it
			unlisted = append(unlisted, id)
		}
	}
	add := func(t *meta.Topic) { resp.Topics = append(resp.Topics, describeTopic(t, unlisted)) }
	if req.Topics == nil || req.Version == 0 && len(req.Topics) == 0 {
		for _, t := range n.state.Topics {
			add(t)
		}
	}
	for _, q := range req.Topics {
		var t *meta.Topic
		code := errUnknownTopicOrPartition
		if q.Topic != nil {
			t = n.state.Topic(*q.Topic)
			if !validTopicName(*q.Topic) {
				code = errInvalidTopic
			}
			if tried[*q.Topic] {
				code = errLeaderNotAvailable
			}
		} else {
			t = n.state.TopicByID(q.TopicID)
			code = errUnknownTopicID
		}
		if t != nil {
			add(t)
			continue
		}
		rt := kmsg.NewMetadataResponseTopic()
		rt.Topic, rt.TopicID, rt.ErrorCode = q.Topic, q.TopicID, code
		resp.Topics = append(resp.Topics, rt)
	}
	n.replyAt(rq, resp, n.applied)
}

// describeTopic describes a topic. A partition that a dead broker leads is shown without a leader: it will get
// another soon.
func describeTopic(t *meta.Topic, gone []int32) kmsg.MetadataResponseTopic {
	rt := kmsg.NewMetadataResponseTopic()
	rt.Topic, rt.TopicID, rt.IsInternal = kmsg.StringPtr(t.Name), t.ID, internalTopic(t.Name)
	rt.Partitions = make([]kmsg.MetadataResponseTopicPartition, 0, len(t.Partitions))
	for i, p := range t.Partitions {
		rp := kmsg.NewMetadataResponseTopicPartition()
		rp.Partition, rp.Leader, rp.LeaderEpoch = int32(i), p.Leader, p.LeaderEpoch
		rp.Replicas, rp.ISR = p.Replicas, p.ISR
		if p.Leader == meta.NoLeader || slices.Contains(gone, p.Leader) {
			rp.Leader, rp.ErrorCode = meta.NoLeader, errLeaderNotAvailable
		}
		for _, r := range p.Replicas {
			if slices.Contains(gone, r) {
				rp.OfflineReplicas = append(rp.OfflineReplicas, r)
			}
		}
		rt.Partitions = append(rt.Partitions, rp)
	}
	return rt
}
