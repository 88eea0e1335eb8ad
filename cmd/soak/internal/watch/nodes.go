package watch

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
	"soak/internal/text/english"
)

// nodeStates is what is known of the nodes from what they and the runner said.
type nodeStates struct {
	ids  []int32 // in order
	down map[int32]bool
}

func (n *nodeStates) event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Started:
		n.see(e.Node)
		for _, id := range b.Nodes {
			n.see(id)
		}
		delete(n.down, e.Node)
	case *history.Exit:
		n.see(b.Of)
		if n.down == nil {
			n.down = make(map[int32]bool)
		}
		n.down[b.Of] = true
	}
}

func (n *nodeStates) see(id int32) {
	if id <= 0 {
		return
	}
	if at, found := slices.BinarySearch(n.ids, id); !found {
		n.ids = slices.Insert(n.ids, at, id)
	}
}

// row gives every node with its state: who leads, who is down, what is done to it.
func (n *nodeStates) row(s runloop.Status) string {
	if len(n.ids) == 0 {
		return "nodes    starting"
	}
	text := "nodes    " + english.Join(n.ids, "   ", func(id int32) string { return n.node(id, s) })
	if s.RaftLeader == 0 && !s.RaftUnseen {
		text += "   no leader"
	}
	return text
}

func (n *nodeStates) node(id int32, s runloop.Status) string {
	var states []string
	mark := "○"
	if s.RaftLeader == id {
		mark = "●"
		states = append(states, fmt.Sprintf("leads term %d", s.Term))
	}
	for i := range s.Active {
		f := &s.Active[i]
		if f.Proven() && slices.Contains(f.Nodes, id) && f.Request == "" { // that harms no node
			states = append(states, chaos.KindOf(f.Kind).State)
		}
	}
	if n.down[id] {
		mark = "✗"
		if len(states) == 0 {
			states = append(states, "down")
		}
	}
	if len(states) == 0 {
		states = append(states, "follows")
	}
	return fmt.Sprintf("%s n%d %s", mark, id, strings.Join(states, ", "))
}

// linkState is what the active faults make of the link of two nodes.
type linkState int

const (
	healthy linkState = iota
	slowed
	oneWay
	cut
)

// linkMarks draw the links that are not healthy.
var linkMarks = [...]string{slowed: "─~─", oneWay: "─◂╳", cut: "─╳─"}

// links names the links that are not healthy: between nodes, and of clients.
func (n *nodeStates) links(active []history.Fault) string {
	var broken []string
	for _, a := range append(slices.Clone(n.ids), chaos.AnyClient) {
		from := fmt.Sprintf("n%d", a)
		if a == chaos.AnyClient {
			from = "clients"
		}
		for _, b := range n.ids {
			if l := link(a, b, active); a < b && l != healthy {
				broken = append(broken, fmt.Sprintf("%s %s n%d", from, linkMarks[l], b))
			}
		}
	}
	if len(broken) == 0 {
		return "  all healthy"
	}
	return "  " + strings.Join(broken, "   ")
}

// link is the worst that the faults do to the link of a and b.
func link(a, b int32, active []history.Fault) linkState {
	worst := healthy
	for i := range active {
		worst = max(worst, linkUnder(&active[i], a, b))
	}
	return worst
}

// linkUnder is what a confirmed fault does to the link of a and b; a may be chaos.AnyClient.
func linkUnder(f *history.Fault, a, b int32) linkState {
	disturbs := chaos.Spec{Kind: f.Kind, Nodes: f.Nodes, Clients: f.Clients}.Disturbs
	switch both := disturbs(a, b) || disturbs(b, a); {
	case !f.Proven() || !both:
		return healthy
	case chaos.KindOf(f.Kind).Takes("way"):
		return oneWay
	case chaos.Does(f.Kind, chaos.Cutting):
		return cut
	}
	return slowed
}
