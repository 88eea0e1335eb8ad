package script

import (
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/internal/actor"
	"soak/workloads/protocol"
)

// createTopics returns when all partitions have leaders. Faults may begin at once, so it has no
// bound of its own.
func (c *cast) createTopics() {
	like, own := c.env.Topics[0], map[string]*string{}
	for _, setting := range c.describe(kmsg.ConfigResourceTypeTopic, like.Name) {
		if setting.Source == kmsg.ConfigSourceDynamicTopicConfig {
			own[setting.Name] = setting.Value
		}
	}
	for _, t := range c.topics {
		for try := 0; !c.createTopic(t, like, own); try++ {
			c.admin.PauseAfter(try)
		}
	}
	for len(c.lookAtStable()) < len(c.partitions) {
		c.env.Sleep(RetryPause)
	}
}

func (c *cast) createTopic(t, like history.TopicInfo, own map[string]*string) bool {
	req := CreateTopic(t, like, own, c.OneBroker)
	req.TimeoutMillis = protocol.TimeoutMillis(actor.RequestTimeout)
	answer, err := c.admin.ToAny(req)
	if err != nil {
		return false
	}
	told := answer.(*kmsg.CreateTopicsResponse).Topics
	return len(told) == 1 && (told[0].ErrorCode == 0 || told[0].ErrorCode == protocol.CodeTopicExists) // an earlier try got no answer
}

// describe asks for settings until a node tells them.
func (c *cast) describe(kind kmsg.ConfigResourceType, name string) request.Configs {
	req := request.DescribeConfigs(kind, nil, name)
	for try := 0; ; try++ {
		if answer, err := c.admin.ToAny(req); err == nil {
			if told := answer.(*kmsg.DescribeConfigsResponse).Resources; len(told) == 1 && told[0].ErrorCode == 0 {
				return told[0].Configs
			}
		}
		c.admin.PauseAfter(try)
	}
}

// learnAbortInterval asks about one broker: simulated ones are all alike.
func (c *cast) learnAbortInterval() {
	settings := c.describe(kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(c.env.Nodes[0])))
	ms, _ := strconv.Atoi(settings.Value(AbortIntervalKey)) // 0: not known
	c.stable.interval = time.Duration(ms) * time.Millisecond
}
