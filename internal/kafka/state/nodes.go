package state

import (
	"slices"

	"soak/history"
)

// Nodes knows which nodes are down, and which do not respond. In the zero value all are up.
type Nodes struct {
	Down   []int32 // have exited, and not started again
	Silent []int32 // brokers whose last poll had no response, in the order of these polls
}

// Read takes the next event.
func (n *Nodes) Read(e *history.Event) {
	switch body := e.Body.(type) {
	case *history.Started:
		n.Down = without(n.Down, e.Node)
	case *history.Exit:
		n.Down = append(without(n.Down, body.Of), body.Of)
	case *history.BrokerSeen:
		n.Silent = without(n.Silent, body.Of)
		if !body.Answers {
			n.Silent = append(n.Silent, body.Of)
		}
	}
}

// IsDown reports whether a node has exited, and not started again.
func (n *Nodes) IsDown(node int32) bool { return slices.Contains(n.Down, node) }

// IsSilent reports whether the last poll of a broker had no response.
func (n *Nodes) IsSilent(broker int32) bool { return slices.Contains(n.Silent, broker) }

func without(nodes []int32, node int32) []int32 {
	return slices.DeleteFunc(nodes, func(id int32) bool { return id == node })
}
