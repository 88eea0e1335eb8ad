package history

import "fmt"

// StepSeen is one step of a simulated node, for explanations alone: no checker reads it, and only
// a run that is stored has any.
type StepSeen struct {
	Of   int32  `json:"of"`
	Step string `json:"step"` // its sort: "marker", "truncation", "compaction", …

	// What it is about.
	Topic           string `json:"topic,omitempty"`
	Partition       int32  `json:"partition"` // -1: none
	First           int64  `json:"first"`     // offset; -1: none
	Last            int64  `json:"last"`
	Group           string `json:"group,omitempty"`
	TransactionalID string `json:"transactional_id,omitempty"`

	What string `json:"what"` // goes on from the node's name
	// But is what speaks against the step, by the disks and the messages. It goes on from "though".
	// It is a hint and no violation: a fault may have left the node no choice.
	But string `json:"but,omitempty"`
}

// Kind implements Body.
func (*StepSeen) Kind() string { return "step_seen" }

// Words implements Detail.
func (s *StepSeen) Words() string {
	if s.But == "" {
		return fmt.Sprintf("n%d %s", s.Of, s.What)
	}
	return fmt.Sprintf("n%d %s, though %s", s.Of, s.What, s.But)
}
