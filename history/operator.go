package history

import (
	"errors"
	"fmt"
	"strings"
)

// The kinds of operation of the workload operator.
const (
	KindChange PayloadKind = "operator-change"
	KindLook   PayloadKind = "operator-look"
)

// State is the value of something that a cluster keeps, such as a setting.
type State struct {
	Of    string `json:"of"`              // in words: "the setting num.io.threads"
	Value string `json:"value,omitempty"` // "": the node does not know such a thing
}

// DefaultMark ends the value of a setting that nobody has set.
const DefaultMark = " (default)"

// ChangeOp is a change, from its first try to its last. If a try had no response, no later change
// is of the same thing: that try may still take effect.
type ChangeOp struct {
	What string  `json:"what"` // "change the setting num.io.threads"
	Sets []State `json:"sets,omitempty"`
	// Refused: the cluster has called it invalid. Due: it had allowed the like before.
	Refused bool `json:"refused,omitempty"`
	Due     bool `json:"due,omitempty"`
	// Retires says that nodes which start from now on distrust the first certificate authority.
	Retires bool `json:"retires,omitempty"`
	// CutShort says that the end of the load has ended the tries. The clients learn of that end a
	// moment late, so the change may have begun after it.
	CutShort bool `json:"cut_short,omitempty"`
}

// PayloadKind implements Payload.
func (*ChangeOp) PayloadKind() PayloadKind { return KindChange }

// Validate implements Payload.
func (o *ChangeOp) Validate() error {
	if o.What == "" {
		return errors.New("a change of nothing")
	}
	return nil
}

// Describe implements Payload.
func (o *ChangeOp) Describe(*Operation) (asked, answered string) {
	return "asks to " + o.What, stateWords(o.Sets)
}

// Class implements Payload.
func (*ChangeOp) Class(*Operation) string { return "" }

// LookOp is all that the operation's node shows of what an operator changes. Without a node, it is
// what leaders and coordinators show of records and offsets.
type LookOp struct {
	// News is what differs from the last look at the same node. The first has everything.
	News []State `json:"news,omitempty"`
}

// PayloadKind implements Payload.
func (*LookOp) PayloadKind() PayloadKind { return KindLook }

// Validate implements Payload.
func (*LookOp) Validate() error { return nil }

// Describe implements Payload.
func (o *LookOp) Describe(*Operation) (asked, answered string) {
	return "looks at what an operator changes", stateWords(o.News)
}

// Class implements Payload.
func (*LookOp) Class(*Operation) string { return "" }

func stateWords(states []State) string {
	const most = 3
	if len(states) == 0 {
		return "nothing is new"
	}
	var words []string
	for _, s := range states[:min(most, len(states))] {
		words = append(words, fmt.Sprintf("%s is %q", s.Of, s.Value))
	}
	if len(states) > most {
		words = append(words, fmt.Sprintf("and %d more", len(states)-most))
	}
	return strings.Join(words, ", ")
}
