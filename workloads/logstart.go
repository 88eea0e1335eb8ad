package workloads

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/protocol"
)

// fillLogStart asks the node where a log begins, if it has refused an offset without saying so, as
// Kafka does. Otherwise a consumer that retention has overtaken would never read on. If the
// question fails, the next refusal brings it up again.
func (l *fetchLane) fillLogStart(ctx context.Context, of history.TopicPartition, answer *kmsg.FetchResponseTopicPartition) {
	if answer.ErrorCode != protocol.CodeOffsetOutOfRange || answer.LogStartOffset >= 0 {
		return
	}
	c := l.of.c
	resp, err := c.ask(ctx, l.client, l.node, protocol.LogStartRequest(of.Topic, of.Partition), c.cfg.Timeout)
	if err != nil {
		return
	}
	if start, err := protocol.LogStart(resp); err == nil {
		answer.LogStartOffset = start
	}
}
