package workloads

import (
	"context"
	"fmt"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/gen"
	"soak/workloads/protocol"
)

// writerPause is the pause between the attempts of a writer: the time that a broker takes to create
// a topic.
const writerPause = 100 * time.Millisecond

// doCreate uses a topic that does not exist yet, at the operation's node.
func (c *Clients) doCreate(ctx context.Context, op *history.Operation) {
	switch op.Create.How {
	case gen.HowMetadata:
		op.Library = history.FranzGo // kafka-go cannot tag a request with the operation's id
		c.single(ctx, op, protocol.CreateRequest(op), protocol.CreateAnswer)
	case gen.HowWriter:
		op.Library = c.cfg.Library
		c.createByWriter(ctx, op)
	default:
		protocol.Settle(op, history.Failed, fmt.Errorf("no way to auto-create is called %q", op.Create.How))
	}
}

// createByWriter uses a writer that is bound to the node. It asks that node for
// the topic's Metadata, which creates it, and writes a record to the leader that is named. It tries
// again until the record is written or the time-out has passed.
func (c *Clients) createByWriter(ctx context.Context, op *history.Operation) {
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Timeout)
	defer cancel()
	outcome := history.Failed
	for {
		err := c.library.autoCreate(ctx, op)
		if err == nil {
			protocol.Settle(op, history.OK, nil)
			return
		}
		if lostOutcome(err) == history.Unknown {
			outcome = history.Unknown // the Metadata may have reached the node
		}
		if concurrent.Sleep(ctx, writerPause) != nil {
			protocol.Settle(op, outcome, fmt.Errorf("writing to %s at n%d: %w", op.Create.Topic, op.Node, err))
			return
		}
	}
}
