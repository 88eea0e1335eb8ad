package workloads

import (
	"context"
	"errors"
	"time"

	"soak/history"
	"soak/workloads/protocol"
)

// pieceTime ends a piece of a server that gives little with each fetch. The generator sees progress
// only when a piece comes back, and gives up if it sees none.
const pieceTime = time.Second

var errSlow = errors.New("the responses hold nothing")

// doDrain reads a piece of one replica's log on a connection of its own.
func (c *Clients) doDrain(ctx context.Context, op *history.Operation) {
	piece := protocol.NewPiece(op, c.cfg.RunHash)
	client, err := c.client()
	if err != nil {
		protocol.Settle(op, history.Failed, err)
		return
	}
	defer client.Close()
	for begun := time.Now(); ; {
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
		if time.Since(begun) >= pieceTime {
			piece.Broken(errSlow)
			return
		}
	}
}
