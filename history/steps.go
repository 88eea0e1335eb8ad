package history

import "fmt"

// StepSeen is one step of a simulated node. One that breaks no invariant is for explanations
// alone, and only a run that is stored has such.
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
	But string `json:"but,omitempty"`
	// Breaks is the kind of violation that this is. Older runs lack it: their But is only a hint.
	Breaks string `json:"breaks,omitempty"`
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
