package checkers

import (
	"fmt"

	"soak/history"
)

// acceptedForgotten reports a request of the forgotten client, if it has succeeded. Unknown is
// what the coordinator cannot have known.
func (l *violations) acceptedForgotten(op *history.Operation, kind, unknown string) {
	a := op.Attempt()
	if a == nil || op.Outcome != history.OK || l.counted(kind) {
		return
	}
	l.violateBy(Violation{
		Kind: kind, Nodes: knownNodes(op), Facts: Facts{}.by(knownNodes(op)...),
		Sentence: fmt.Sprintf("%s accepted %s v%d for a %s that does not exist", coordinatorName(op.Node), a.Request, a.Version, unknown),
	}, op)
}
