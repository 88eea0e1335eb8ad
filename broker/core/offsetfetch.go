package core

import "github.com/twmb/franz-go/pkg/kmsg"

// OffsetFetch (key 9) asks for one group, and from version 8 on for many.

func (n *Node) onOffsetFetch(rq *request, req *kmsg.OffsetFetchRequest) {
	resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
	asked := askedFor{}
	if req.Version < 8 {
		n.fetchOffsets(asked, onlyGroup(req), req.RequireStable, func(a kmsg.OffsetFetchResponseGroup) {
			if a.ErrorCode != errNone && req.Version < 2 { // these have errors of partitions only
				a.Topics = refusedOffsets(req, a.ErrorCode)
			}
			resp.ErrorCode = a.ErrorCode
			for _, t := range a.Topics {
				at := kmsg.OffsetFetchResponseTopic{Topic: t.Topic}
				for _, p := range t.Partitions {
					add(&at.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
				}
				add(&resp.Topics, at)
			}
			n.reply(rq, resp)
		})
		return
	}
	resp.Groups = make([]kmsg.OffsetFetchResponseGroup, len(req.Groups))
	one := gather(len(req.Groups), func() { n.reply(rq, resp) })
	for i, q := range req.Groups {
		n.fetchOffsets(asked, q, req.RequireStable, func(a kmsg.OffsetFetchResponseGroup) {
			resp.Groups[i] = a
			one()
		})
	}
}

func (n *Node) fetchOffsets(asked askedFor, q kmsg.OffsetFetchRequestGroup, stable bool, done func(kmsg.OffsetFetchResponseGroup)) {
	if s, code := n.shardOnce(asked, GroupsTopic, q.Group); code == errNone {
		s.groups.Fetch(q, stable, done)
	} else {
		done(kmsg.OffsetFetchResponseGroup{Group: q.Group, ErrorCode: code})
	}
}

// onlyGroup keeps apart null topics, which ask for all, and none.
func onlyGroup(req *kmsg.OffsetFetchRequest) kmsg.OffsetFetchRequestGroup {
	q := kmsg.NewOffsetFetchRequestGroup()
	q.Group = req.Group
	if req.Topics != nil || req.Version < 2 {
		q.Topics = make([]kmsg.OffsetFetchRequestGroupTopic, len(req.Topics))
	}
	for i, t := range req.Topics {
		q.Topics[i].Topic, q.Topics[i].Partitions = t.Topic, t.Partitions
	}
	return q
}

func refusedOffsets(req *kmsg.OffsetFetchRequest, code int16) (topics []kmsg.OffsetFetchResponseGroupTopic) {
	for _, t := range req.Topics {
		at := kmsg.OffsetFetchResponseGroupTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			add(&at.Partitions, kmsg.OffsetFetchResponseGroupTopicPartition{Partition: p, Offset: -1, Metadata: new(string), ErrorCode: code})
		}
		add(&topics, at)
	}
	return topics
}
