package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/meta"
)

// InitProducerId (key 22), versions 0 to 5. Without a transactional id, every request gets a new id
// of epoch 0, whatever id it names: there is nobody to fence (KIP-360). The controller takes the id
// through the raft log, so that no id is ever given twice.

// onInitProducerID has the controller give an id. An id that was taken without an answer is never
// used.
func (n *Node) onInitProducerID(rq *request, req *kmsg.InitProducerIDRequest) {
	if req.TransactionalID != nil {
		n.onInitTransactions(rq, req)
	} else {
		n.passOn(rq, "init_producer_id")
	}
}

func (c *ctlCall) newProducerID() {
	resp := c.resp.(*kmsg.InitProducerIDResponse)
	c.propose(&meta.NewProducerID{}, &resp.ErrorCode, func(res meta.Result) {
		resp.ProducerID, resp.ProducerEpoch = c.n.givenID(res.ProducerID), 0
	})
}

// givenID is the producer id that a client is told: the one that the applied command took.
func (n *Node) givenID(taken int64) int64 {
	if !n.cfg.Bugs.Has(bugs.PIDCounterVolatile) {
		return taken
	}
	id := n.ctl.givenIDs
	n.ctl.givenIDs++
	if id != taken {
		n.bugHit(bugs.PIDCounterVolatile)
	}
	return id
}
