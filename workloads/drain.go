package workloads

import (
	"context"

	"soak/history"
	"soak/workloads/protocol"
)

// doDrain reads a piece of one replica's log on a connection of its own.
func (c *Clients) doDrain(ctx context.Context, op *history.Operation) {
	piece := protocol.NewPiece(op, c.cfg.RunHash)
	client, err := c.client()
	if err != nil {
		protocol.Settle(op, history.Failed, err)
		return
	}
	defer client.Close()
	for {
		req := piece.Request()
		c.fetchSizes.limit(op.Node, req)
		resp, err := c.ask(ctx, client, op.Node, req, c.cfg.Timeout)
		if err != nil {
			piece.Broken(err)
			return
		}
		c.fetchSizes.adapt(op.Node, resp)
		op.Throttle = int64(throttleOf(resp))
		if !withheld(resp) && piece.Answer(resp) {
			return
		}
		if op.Throttle > 0 { // the generator waits before it asks for the next piece
			piece.Broken(errThrottled)
			return
		}
	}
}
