package history

import (
	"fmt"
	"time"
)

// Transition is a change of a node's state that a fault can be aimed at.
type Transition string

// The transitions. docs/faults.md defines them.
const (
	NodeStarting       Transition = "starting"
	NodeRecovering     Transition = "recovering"
	NodeRegistered     Transition = "registered"
	NodeStarted        Transition = "started"
	CatchingUp         Transition = "catching_up"
	Truncating         Transition = "truncating"
	ISRJoined          Transition = "isr_joined"
	ISRShrunk          Transition = "isr_shrunk"
	BecameLeader       Transition = "became_leader"
	LeaderReturned     Transition = "leader_returned"
	RaftLeaderChanged  Transition = "leader_changed"
	LeadersChecked     Transition = "leader_check"
	CoordinatorLoading Transition = "coordinator_loading"
	TakingSnapshot     Transition = "snapshot_taken"
	InstallingSnapshot Transition = "snapshot_installed"
	TopicCreated       Transition = "topic_created"
	TopicDeleted       Transition = "topic_deleted"
	CreatingReplicas   Transition = "creating_replicas"
	DeletingReplicas   Transition = "deleting_replicas"
	ShuttingDown       Transition = "shutting_down"
	ClosingLogs        Transition = "closing_logs"
)

// LoggedTransitions are those that a profile can find in its server's log.
func LoggedTransitions() []Transition {
	return []Transition{
		NodeRecovering, NodeRegistered, CatchingUp, Truncating, ISRJoined, BecameLeader, CoordinatorLoading,
		TakingSnapshot, InstallingSnapshot, CreatingReplicas, DeletingReplicas, ClosingLogs,
	}
}

// TransitionSeen is the runner's observation of a transition for which no node emits an event. It
// comes from the driver, or from a line of a server's log.
type TransitionSeen struct {
	Of        int32      `json:"of"`
	What      Transition `json:"what"`
	Topic     string     `json:"topic,omitempty"` // with Partition, if the line names one
	Partition int32      `json:"partition,omitempty"`
}

func (*TransitionSeen) Kind() string { return "transition_seen" }

// Aim is the transition that a fault has met.
type Aim struct {
	Transition Transition `json:"transition"`
	Node       int32      `json:"node"`                // that went through it
	Partition  string     `json:"partition,omitempty"` // "orders-0", if it concerned one
	Time       int64      `json:"time"`                // when the run loop saw it
}

// Words say which it was: "truncating of n2 (orders-0)".
func (a *Aim) Words() string {
	words := fmt.Sprintf("%s of n%d", a.Transition, a.Node)
	if a.Partition != "" {
		words += " (" + a.Partition + ")"
	}
	return words
}

// Struck lists the transitions that the fault has met: the one that began it, and the one that it
// lasted for. A fault that was not confirmed has met none.
func (f *Fault) Struck() []Transition {
	var out []Transition
	for _, a := range []*Aim{f.After, f.Until} {
		if a != nil && f.Proven() {
			out = append(out, a.Transition)
		}
	}
	return out
}

// AimWords say where an aimed fault landed: "12ms after truncating of n2 (orders-0)". They are ""
// for any other fault.
func (f *Fault) AimWords() string {
	var words string
	if f.After != nil {
		words = fmt.Sprintf("%s after %s", time.Duration(f.Asked-f.After.Time).Round(time.Millisecond), f.After.Words())
	}
	switch {
	case f.Until == nil:
		return words
	case words != "":
		words += ", "
	}
	return words + "until " + f.Until.Words()
}
