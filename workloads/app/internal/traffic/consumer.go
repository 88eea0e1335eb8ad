package traffic

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file tells the consumer of the input from an application's other clients, such as one that
// loads a table from another topic.

func (w *Watch) isInput(topic string) bool {
	return len(w.c.Inputs) == 0 || slices.Contains(w.c.Inputs, topic)
}

// Consumes reports whether a group reads the input. While none is known to, any may.
func (f Facts) Consumes(group string) bool {
	return len(f.Consumers) == 0 || slices.Contains(f.Consumers, group)
}

// MainGroup is the newest group that reads the input, or else the first of all. There must be one.
func (f Facts) MainGroup() string {
	for _, group := range slices.Backward(f.Consumers) {
		if slices.Contains(f.Groups, group) {
			return group
		}
	}
	return f.Groups[0]
}

// meetConsumer sets OfInput. It needs w.mu.
func (w *Watch) meetConsumer(r *Request) {
	f := &w.facts
	group, topics := w.subjectOf(r)
	if len(topics) == 0 {
		r.OfInput = r.key != kmsg.Fetch && f.Consumes(group)
	} else if r.OfInput = slices.ContainsFunc(topics, w.isInput); r.OfInput && group != "" {
		add(&f.Consumers, group)
	}
}

// subjectOf returns the group and the topics that a consumer's request names.
func (w *Watch) subjectOf(r *Request) (group string, topics []string) {
	group = r.group
	for _, o := range r.Offsets {
		topics = append(topics, o.Topic)
	}
	switch b := r.body.(type) {
	case *kmsg.FetchRequest:
		for _, t := range b.Topics {
			topics = append(topics, w.topic(t.Topic, t.TopicID))
		}
	case *kmsg.OffsetFetchRequest:
		group = b.Group
		for _, t := range b.Topics {
			topics = append(topics, t.Topic)
		}
		for _, g := range b.Groups {
			group = g.Group
			for _, t := range g.Topics {
				topics = append(topics, w.topic(t.Topic, t.TopicID))
			}
		}
	case *kmsg.JoinGroupRequest:
		var subscription kmsg.ConsumerMemberMetadata
		if b.ProtocolType == "consumer" && len(b.Protocols) > 0 && subscription.ReadFrom(b.Protocols[0].Metadata) == nil {
			topics = subscription.Topics
		}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		topics = b.SubscribedTopicNames
	case *kmsg.ShareGroupHeartbeatRequest:
		topics = b.SubscribedTopicNames
	}
	return group, topics
}
