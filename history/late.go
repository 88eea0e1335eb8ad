package history

import (
	"cmp"
	"fmt"
	"time"
)

// LateMessage is a message between two nodes that a fault has held back.
type LateMessage struct {
	// Request is its type, such as AlterPartition. It is "" if the fault has held a connection
	// without reading it.
	Request string `json:"request,omitempty"`
	Fate    Fate   `json:"fate,omitempty"`
	// From has sent the request to To, or has opened the connection. A response goes the other way.
	From int32 `json:"from"`
	To   int32 `json:"to"`
	// Sent and Released are Unix ns. Released is 0 while the message is held.
	Sent     int64 `json:"sent"`
	Released int64 `json:"released,omitempty"`
}

// IsResponse reports whether the response was held, and not the request.
func (m *LateMessage) IsResponse() bool { return m.Fate == FateAnswerDelayed }

// Name is as in "AlterPartition", "Fetch response" or "connection".
func (m *LateMessage) Name() string {
	if m.IsResponse() {
		return m.Request + " response"
	}
	return cmp.Or(m.Request, "connection")
}

// Way is the message's own sender and receiver.
func (m *LateMessage) Way() (sender, receiver int32) {
	if m.IsResponse() {
		return m.To, m.From
	}
	return m.From, m.To
}

// Words are as in "AlterPartition from n1 to n3".
func (m *LateMessage) Words() string {
	sender, receiver := m.Way()
	return fmt.Sprintf("%s from n%d to n%d", m.Name(), sender, receiver)
}

// Outcome is as in "released after 3.2s: AlterPartition from n1 to n3".
func (m *LateMessage) Outcome() string {
	return fmt.Sprintf("released after %s: %s", time.Duration(m.Released-m.Sent).Round(time.Millisecond), m.Words())
}

// LateMessages lists the first messages that the fault has held, each once.
func (f *Fault) LateMessages() []*LateMessage {
	var held, released []*LateMessage
	for _, e := range f.Evidence {
		switch {
		case e.Message == nil:
		case e.Phase == "after":
			released = append(released, e.Message)
		default:
			held = append(held, e.Message)
		}
	}
	if released == nil { // the run has ended before the fault
		return held
	}
	return released
}

// LatePair is a type of message, and a transition during which such a message was late.
type LatePair struct {
	Message    string // see LateMessage.Name
	Transition Transition
}

// String is as in "AlterPartition/started".
func (p LatePair) String() string { return p.Message + "/" + string(p.Transition) }

// LatePairs lists what a fault has tried: its message with the transition that began it, and with
// the one that it lasted for. A message that has met neither has one pair without a transition.
func (f *Fault) LatePairs() []LatePair {
	messages := f.LateMessages()
	if len(messages) == 0 {
		return nil
	}
	var pairs []LatePair
	for _, met := range f.Struck() {
		pairs = append(pairs, LatePair{messages[0].Name(), met})
	}
	if pairs == nil {
		pairs = []LatePair{{Message: messages[0].Name()}}
	}
	return pairs
}
