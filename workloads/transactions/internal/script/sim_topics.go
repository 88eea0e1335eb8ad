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

// ledLimit is how long the new topics are waited for. Then transactions begin all the same.
const ledLimit = 3 * time.Second

// createTopics tries until the topics exist. Faults may begin at once, so it has no bound for that.
func (c *cast) createTopics() {
	for _, t := range c.topics {
		for try := 0; !c.createTopic(t); try++ {
			c.admin.PauseAfter(try)
		}
	}
	c.env.Within(ledLimit, func() {
		for len(c.lookAtStable()) < len(c.partitions) {
			c.env.Sleep(RetryPause)
		}
	})
}

func (c *cast) createTopic(t history.TopicInfo) bool {
	req := CreateTopic(t, c.env.Topics[0], c.OneBroker)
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
