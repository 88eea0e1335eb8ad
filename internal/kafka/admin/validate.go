package admin

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// ValidateSince is the version of CreateTopics that Validate needs. An older request would create
// the topics.
const ValidateSince = 1

// Validate asks the controller what it would make of topics, and creates none. The answers are by
// name. They show replicas and settings only to a user with DescribeConfigs on the topic.
func Validate(ctx context.Context, of kmsg.Requestor, topics ...request.TopicSpec) (map[string]kmsg.CreateTopicsResponseTopic, error) {
	req := request.CreateTopics(5000, topics...)
	req.ValidateOnly = true
	resp, err := req.RequestWith(ctx, of)
	if err != nil {
		return nil, err
	}
	answers := map[string]kmsg.CreateTopicsResponseTopic{}
	for _, t := range resp.Topics {
		answers[t.Topic] = t
	}
	return answers, nil
}

// Validated are the settings that the controller would give a topic.
func Validated(a kmsg.CreateTopicsResponseTopic) map[string]string {
	values := map[string]string{}
	for _, c := range a.Configs {
		if c.Value != nil {
			values[c.Name] = *c.Value
		}
	}
	return values
}
