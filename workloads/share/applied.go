package share

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
)

const (
	// markKey has no effect on a share group.
	markKey = "consumer.session.timeout.ms"
	// markTries give a server that refuses the key two seconds, which is mostly enough.
	markTries = 10
	// markWithin bounds the wait for a server that does not say where a setting comes from.
	markWithin = 30 * time.Second
)

// awaitApplied is for after all nodes have shown the group's settings. Kafka shows a batch of
// metadata first, and applies its settings after its new partitions, which may take many seconds.
// A node that shows a later change has finished that batch.
func (c shareClient) awaitApplied() {
	for try := 1; !c.mark(); try++ {
		if !c.Rest(poll) || try == markTries {
			return
		}
	}
	waiting := slices.Clone(c.Nodes)
	for range markWithin / poll {
		if waiting = slices.DeleteFunc(waiting, c.showsMark); len(waiting) == 0 || !c.Rest(poll) {
			return
		}
	}
}

// mark gives the group a value that it has anyway, and reports whether that has worked.
func (c shareClient) mark() bool {
	settings, _ := c.describe(c.AnyNode(), kmsg.ConfigResourceTypeGroupConfig, c.name) // then it has no value
	value := settings.Value(markKey)
	return value != "" && c.alter(request.SetConfig(markKey, value)) == nil
}

// showsMark is also true of a node that is down, as for configured.
func (c shareClient) showsMark(node int32) bool {
	settings, err := c.describe(node, kmsg.ConfigResourceTypeGroupConfig, c.name)
	if err != nil {
		return lane.Lost(err) == history.Failed
	}
	return slices.ContainsFunc(settings, func(s kmsg.DescribeConfigsResponseResourceConfig) bool {
		return s.Name == markKey && s.Source == kmsg.ConfigSourceGroupConfig
	})
}
