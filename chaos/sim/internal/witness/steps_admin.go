package witness

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/internal/kafka/request"
)

// Admin requests, and their responses.

// change is what a request asks for one topic.
type change struct{ topic, words string }

func (n *Node) askedChanges(of kmsg.Request) (all []change) {
	add := func(topic string, dry bool, details ...string) {
		words := fmt.Sprintf("%s v%d for topic %s", kmsg.NameForKey(of.Key()), of.GetVersion(), topic)
		if dry {
			details = append(details, "validate only")
		}
		if len(details) > 0 {
			words += " (" + strings.Join(details, ", ") + ")"
		}
		all = append(all, change{topic, words})
	}
	switch req := of.(type) {
	case *kmsg.CreateTopicsRequest:
		for _, t := range req.Topics {
			details := []string{fmt.Sprintf("%d partitions of %d replicas", t.NumPartitions, t.ReplicationFactor)}
			for _, c := range t.Configs {
				details = append(details, c.Name+"="+request.Text(c.Value))
			}
			add(t.Topic, req.ValidateOnly, details...)
		}
	case *kmsg.CreatePartitionsRequest:
		for _, t := range req.Topics {
			add(t.Topic, req.ValidateOnly, fmt.Sprintf("%d in all", t.Count))
		}
	case *kmsg.DeleteTopicsRequest:
		for _, name := range req.TopicNames {
			add(name, false)
		}
		for _, t := range req.Topics {
			if known := n.w.topics[t.TopicID]; t.Topic == nil && known != nil {
				add(known.name, false, fmt.Sprintf("by the id %x", t.TopicID[:4]))
			} else if len(req.TopicNames) == 0 {
				add(request.Text(t.Topic), false)
			}
		}
	case *kmsg.AlterConfigsRequest:
		for _, r := range req.Resources {
			details := []string{"replace all configs"}
			for _, c := range r.Configs {
				details = append(details, c.Name+"="+request.Text(c.Value))
			}
			add(r.ResourceName, req.ValidateOnly, details...)
		}
	case *kmsg.IncrementalAlterConfigsRequest:
		for _, r := range req.Resources {
			var details []string
			for _, c := range r.Configs {
				details = append(details, strings.TrimSuffix(fmt.Sprintf("%s %s=%s", strings.ToLower(c.Op.String()), c.Name, request.Text(c.Value)), "="))
			}
			add(r.ResourceName, req.ValidateOnly, details...)
		}
	}
	return all
}

func (n *Node) answeredAdmin(a *asked, r *core.Response) {
	var codes []int16
	switch resp := r.Kmsg.(type) {
	case *kmsg.CreateTopicsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.CreatePartitionsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.DeleteTopicsResponse:
		for _, t := range resp.Topics {
			codes = append(codes, t.ErrorCode)
		}
	case *kmsg.AlterConfigsResponse:
		for _, r := range resp.Resources {
			codes = append(codes, r.ErrorCode)
		}
	case *kmsg.IncrementalAlterConfigsResponse:
		for _, r := range resp.Resources {
			codes = append(codes, r.ErrorCode)
		}
	default:
		return
	}
	changes := n.askedChanges(a.req)
	for i, c := range changes[:min(len(changes), len(codes))] {
		s := n.step("admin", "answers %s with %s, after %s", c.words, codeWords(codes[i]), n.since(a.at)).onTopic(c.topic)
		if r.Index != 0 {
			s.What += fmt.Sprintf(", as of raft entry %d", r.Index)
		}
		s.tell()
	}
}

// topicRead is the first topic that a request names, "" if it names none.
func topicRead(req kmsg.Request) (topic string) {
	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		for _, t := range req.Topics {
			topic = cmp.Or(topic, request.Text(t.Topic))
		}
	case *kmsg.DescribeConfigsRequest:
		for _, r := range req.Resources {
			topic = cmp.Or(topic, r.ResourceName)
		}
	}
	return topic
}
