package judge

import (
	"fmt"

	"soak/history"
)

// AcceptedForgotten reports a request of the forgotten client, if it has succeeded. Unknown is
// what the coordinator cannot have known.
func (l *Base) AcceptedForgotten(op *history.Operation, kind, unknown string) {
	a := op.Attempt()
	if a == nil || op.Outcome != history.OK || l.Counted(kind) {
		return
	}
	l.ViolateBy(Violation{
		Kind: kind, Nodes: KnownNodes(op), Facts: Facts{}.By(KnownNodes(op)...),
		Sentence: fmt.Sprintf("%s accepted %s v%d for a %s that does not exist", CoordinatorName(op.Node), a.Request, a.Version, unknown),
	}, op)
}
