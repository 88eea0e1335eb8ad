package narrate

import (
	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
)

// Nodes names nodes of a violation's run, of which one may be a gateway.
func Nodes(v *checkers.Violation, nodes []int32) string {
	return english.Join(nodes, ", ", func(id int32) string {
		if v.Facts.Gateway && id == history.GatewayNode {
			return "the gateway"
		}
		return english.Node(id)
	})
}
