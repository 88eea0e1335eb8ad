package history

import (
	"errors"
	"fmt"
)

// KindRound is the kind of operation of the workload rounds.
const KindRound PayloadKind = "round"

// RoundOp is one of several equal rounds of an ordinary event, which should leave nothing behind in
// a node. Operation.Node is -1 if the events may concern any node.
type RoundOp struct {
	Events string `json:"events"` // their sort, in the plural: "connections that are reset"
	Count  int64  `json:"count"`  // all of them happened if the outcome is ok
	// Linger is how long a correct server may keep what such an event needed, in ns.
	Linger int64 `json:"linger"`
}

// PayloadKind implements Payload.
func (*RoundOp) PayloadKind() PayloadKind { return KindRound }

// Validate implements Payload.
func (r *RoundOp) Validate() error {
	if r.Count < 1 || r.Linger < 0 {
		return errors.New("a round has no events, or a negative time to linger")
	}
	return nil
}

// Describe implements Payload.
func (r *RoundOp) Describe(*Operation) (asked, answered string) {
	return fmt.Sprintf("makes a round of %d %s", r.Count, r.Events), "done"
}

// Class implements Payload.
func (*RoundOp) Class(*Operation) string { return "" }
