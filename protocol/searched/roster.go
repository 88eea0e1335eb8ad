package searched

import "soak/internal/kafka/roster"

// Roster lists the present nodes with the addresses that they may advertise, as runs know them.
func (n *Nodes) Roster() []roster.Node {
	return roster.NodesOf(n.cluster, n.Config.Nodes, false)
}
