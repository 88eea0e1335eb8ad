package workloads

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/protocol"
)

func (c *Clients) doMeta(ctx context.Context, op *history.Operation) {
	req, err := protocol.MetaRequest(op, c.cfg.Timeout)
	if err != nil {
		protocol.Settle(op, history.Failed, err)
		return
	}
	c.single(ctx, op, req, protocol.MetaAnswer)
}

// single carries out an operation that is one request to its node. take takes the answer.
func (c *Clients) single(ctx context.Context, op *history.Operation, req kmsg.Request, take func(*history.Operation, kmsg.Response)) {
	resp, err := c.askOnce(ctx, op.Node, req)
	if err != nil {
		protocol.Settle(op, lostOutcome(err), err)
		return
	}
	op.Throttle = int64(throttleOf(resp))
	take(op, resp)
}
