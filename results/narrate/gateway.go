package narrate

import (
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/words"
)

// Nodes names nodes of a violation's run, of which one may be a gateway.
func Nodes(v *checkers.Violation, nodes []int32) string {
	var names []string
	for _, id := range nodes {
		if v.Facts.Gateway && id == history.GatewayNode {
			names = append(names, "the gateway")
		} else {
			names = append(names, words.Nodes([]int32{id}))
		}
	}
	return strings.Join(names, ", ")
}
