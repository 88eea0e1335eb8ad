package loop

import "soak/history"

// Coordinators knows the node that has most recently proven each role. The zero value knows none.
type Coordinators struct {
	newest map[history.Coordinator]proof
}

type proof struct {
	node  int32
	since int64 // the node had the role at this time or later
}

// See takes a completed operation. One that began earlier than a known proof is no news, however
// late it comes: a deposed coordinator may still send an answer.
func (c *Coordinators) See(op *history.Operation) {
	role, _, ok := op.Coordinated()
	if !ok || op.Invoke < c.newest[role].since {
		return
	}
	if c.newest == nil {
		c.newest = map[history.Coordinator]proof{}
	}
	c.newest[role] = proof{op.Node, op.Invoke}
}

// Of returns the node with a role, if any has proven it.
func (c *Coordinators) Of(role history.Coordinator) (node int32, known bool) {
	p, known := c.newest[role]
	return p.node, known
}
