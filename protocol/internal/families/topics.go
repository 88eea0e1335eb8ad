package families

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// topicChanges creates, grows and deletes two topics. A fact is the number of a topic's partitions.
func topicChanges(s *Session) family {
	style := pick(s.random, topicNameStyles)
	names := []string{s.Topic + "-a" + style, s.Topic + "-b" + style}
	keyOf := func(topic string) string { return fmt.Sprintf("the number of partitions of %q", topic) }
	sized := func(topic string, count int32) effect {
		if count < 1 { // the server, or an assignment, decides
			return effect{keyOf(topic), anyValue}
		}
		return effect{keyOf(topic), fmt.Sprint(count)}
	}
	created := func(req *kmsg.CreateTopicsRequest) (all []effect) {
		for _, t := range req.Topics {
			if len(t.ReplicaAssignment) > 0 {
				t.NumPartitions = int32(len(t.ReplicaAssignment))
			}
			if !req.ValidateOnly {
				all = append(all, sized(t.Topic, t.NumPartitions))
			}
		}
		return all
	}
	grown := func(req *kmsg.CreatePartitionsRequest) (all []effect) {
		for _, t := range req.Topics {
			if !req.ValidateOnly {
				all = append(all, sized(t.Topic, t.Count))
			}
		}
		return all
	}
	deleted := func(req *kmsg.DeleteTopicsRequest) (all []effect) {
		for _, name := range req.TopicNames {
			all = append(all, effect{keyOf(name), absent})
		}
		for _, t := range req.Topics {
			all = append(all, effect{keyOf(request.Text(t.Topic)), absent})
		}
		return all
	}
	describe := func(ctx context.Context, broker int32) (facts, error) {
		described := facts{}
		for _, name := range names {
			resp, err := request.As[*kmsg.MetadataResponse](s.Send(ctx, broker, request.Metadata(name)))
			if errors.Is(err, kerr.UnknownTopicOrPartition) {
				continue
			}
			if err != nil {
				return nil, err
			}
			if topic := request.TopicMetadata(resp, name); topic != nil {
				described[keyOf(name)] = fmt.Sprint(len(topic.Partitions))
			}
		}
		return described, nil
	}
	open := func(context.Context) error {
		const withoutCreation = 4
		if _, newest, _ := s.Versions(kmsg.Metadata); newest < withoutCreation {
			return fmt.Errorf("%w: Metadata may create the topics that it describes", ErrNotOffered)
		}
		return nil
	}
	name := fixed(drawn(func(d *drawing) any { return pick(d.Rand, names) }))
	create := row{key: kmsg.CreateTopics, effects: effectsOf(created)}
	return family{
		needs: kmsg.CreateTopics, open: open, describe: describe,
		roles: roles{
			"Topic":      name,
			"TopicNames": name,
			"TopicID":    oneOf([16]byte{}),
			// A server may rightly try to make as many partitions as it is told.
			"NumPartitions":     fixed(oneOf(1, 1, 2, 3, -1, 0)),
			"Count":             fixed(oneOf(0, 2, 3, 4, 5)),
			"ReplicationFactor": oneOf(-1, 1, len(s.Brokers())),
			"ReplicaAssignment": drawn(assignedIfUnsized),
			"Partition":         oneOf(0),
			"Assignment":        oneOf(nil, nil, length(1)),
			"Replicas":          oneOf(s.Brokers()),
			"Configs":           oneOf(length(0), length(1)),
			"Name":              oneOf("retention.ms", "segment.ms", "max.message.bytes"),
			"Value":             oneOf("1", "100000"),
		},
		rows: []row{
			create, create,
			{key: kmsg.CreatePartitions, effects: effectsOf(grown)},
			{key: kmsg.DeleteTopics, effects: effectsOf(deleted)},
		},
	}
}

func assignedIfUnsized(d *drawing) any {
	if d.last["NumPartitions"] == int32(-1) && d.last["ReplicationFactor"] == int16(-1) {
		return length(1)
	}
	return length(0)
}
