package simclient

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/stage"
)

// Cast is what actors need to know of a run. Actors are the clients of the workloads that run loops
// of their own. Crash leaves them alone: their workloads crash them.
type Cast = stage.Config

// StartActors is called at most once, when the load begins. It adds the nodes, the seed and the
// values to the cast.
func (c *Clients) StartActors(now int64, cast Cast) {
	cast.Nodes, cast.Seed = c.c.Nodes, c.c.Seed
	cast.Values, cast.RunHash = c.values, c.c.RunHash
	c.stage = stage.Start(now, cast, outlet{c})
}

// StopLoad tells the actors to make no more load.
func (c *Clients) StopLoad(now int64) {
	if c.stage != nil {
		c.stage.StopLoad(now)
	}
}

// FinishActors has the actors do their last operations, and calls done when they have. It comes
// after StartActors and StopLoad.
func (c *Clients) FinishActors(now int64, done func()) { c.stage.Finish(now, done) }

// EndActors ends them wherever they are. It must be called when a run ends, and may be called
// again.
func (c *Clients) EndActors(now int64) {
	if c.stage != nil {
		c.stage.End(now)
	}
}

// Omissions are the parts that the actors have left out.
func (c *Clients) Omissions() []history.Omission {
	if c.stage == nil {
		return nil
	}
	return c.stage.Omissions()
}

// Notes say what the actors had to work around.
func (c *Clients) Notes() []string {
	if c.stage == nil {
		return nil
	}
	return c.stage.Notes()
}

// Befall says that a fault has hit a request that is in flight. Delivered is when a late one
// reaches its node. The caller then breaks the connection with Closed. It still gives the node's
// answer to Answer, which records it and keeps it from the client. Befall reports false, and does
// nothing, if the request is no actor's.
func (c *Clients) Befall(now int64, id Conn, corr int32, fate history.Fate, delivered int64) bool {
	return c.stage != nil && c.stage.Befall(now, uint64(id), corr, fate, delivered)
}

// SentOn says that a late request goes to its node now. That may be earlier than Befall was told.
func (c *Clients) SentOn(now int64, id Conn, corr int32) {
	if c.stage != nil {
		c.stage.SentOn(now, uint64(id), corr)
	}
}

// outlet puts what actors do among the Outs.
type outlet struct{ c *Clients }

func (o outlet) Open() uint64 {
	o.c.lastConn++
	return uint64(o.c.lastConn)
}

func (o outlet) Send(client string, conn uint64, node, corr int32, req kmsg.Request) {
	o.c.outs = append(o.c.outs, Out{Client: client, Conn: Conn(conn), Node: node, Corr: corr, Req: req})
}

func (o outlet) Close(conn uint64) { o.c.outs = append(o.c.outs, Out{Close: true, Conn: Conn(conn)}) }

func (o outlet) Record(op *history.Operation) {
	o.c.outs = append(o.c.outs, Out{Done: op, Acted: true})
}
