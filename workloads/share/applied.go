package share

import (
	"errors"
	"fmt"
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
	// describeTries is how often in a row a responsive node may fail to describe the group.
	describeTries = 5
	// undescribedWait is the time that a server gets to apply settings which it does not show.
	undescribedWait = 10 * time.Second
)

var errUndescribed = errors.New("DescribeConfigs does not show them")

// awaitSettings waits until all nodes have applied the group's settings. The workload does not test
// DescribeConfigs, so without that request it only waits for a fixed time.
func (c shareClient) awaitSettings() error {
	for _, node := range c.Nodes {
		err := c.awaitShown(node)
		if errors.Is(err, errUndescribed) {
			c.Note("the share group begins %s after its settings were changed: %v", undescribedWait, err)
			c.limits = nil
			c.retrying(nil)
			lane.Rest(c, undescribedWait)
			return nil
		}
		if err != nil {
			return fmt.Errorf("reading its group's settings from n%d: %w", node, err)
		}
	}
	c.awaitApplied()
	return nil
}

// awaitShown waits until a node shows the group's settings, or the load is over. A node that is
// merely slow is waited for: it does not respond to ApiVersions either.
func (c shareClient) awaitShown(node int32) error {
	for failures := 0; ; {
		err := c.configured(node)
		switch {
		case err == nil:
			c.retrying(nil)
			return nil
		case errors.Is(err, errOldSettings) || !c.responds(node):
			failures = 0
			c.retrying(err)
		default:
			failures++
		}
		if failures == describeTries {
			return fmt.Errorf("%w: %w", errUndescribed, err)
		}
		if !c.Rest(poll) {
			return err
		}
	}
}

func (c shareClient) responds(node int32) bool {
	_, err := c.Ask(node, request.APIVersions(0), c.ShortTimeout())
	return err == nil
}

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
