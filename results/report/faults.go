package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
	"soak/results/narrate"
	"soak/results/words"
)

// concern is what a reader is told about: partitions and topics by their names, and whether the
// leaders of partitions have a part in it at all.
type concern struct {
	keys    map[string]bool
	without bool // of the metadata log, or of raft's leadership: who leads partitions has no part in it
}

func concernOf(checker string, keys map[string]bool) concern {
	switch checker {
	case checkers.LinearizableMetadata, checkers.MetadataAgreement, checkers.SingleLeaderProposing, checkers.ZeroProposalErrors:
		return concern{keys, true}
	}
	return concern{keys, false}
}

// withoutPartitions is a fault whose target is not named by the partitions that it leads, but as
// raft's leader where it was that.
func withoutPartitions(f *history.Fault) *history.Fault {
	g := *f
	switch {
	case f.OnRaftLeader && len(f.Nodes) == 1:
		g.Target = "raft-leader"
	case len(f.Nodes) > 0 && (f.Target == "partition-leader" || strings.HasPrefix(f.Target, "leader(")):
		g.Target = ""
	}
	return &g
}

// says adds the partitions that a node led when the fault hit it: those that the reader is told of.
func (c *collected) says(f *history.Fault, about concern) string {
	if about.without {
		return words.Fault(withoutPartitions(f))
	}
	words := words.Fault(f)
	if aim := f.AimWords(); aim != "" {
		return words + ", " + aim
	}
	if len(f.Nodes) != 1 || f.Asked == 0 {
		return words
	}
	var leads []string
	for p, list := range c.states.placings {
		if list.At(f.Asked).LedBy(f.Nodes[0]) && (len(about.keys) == 0 || about.keys[p.String()]) {
			leads = append(leads, p.String())
		}
	}
	if len(leads) == 0 || len(leads) == 1 && f.Target == "leader("+leads[0]+")" {
		return words
	}
	slices.Sort(leads)
	return words + ", which led " + english.Some(leads, 3)
}

// faultWords are the faults of a violation.
func (c *collected) faultWords(ids []int, about concern) string {
	var out []string
	for i := range c.faults {
		if f := &c.faults[i]; slices.Contains(ids, f.ID) {
			out = append(out, fmt.Sprintf("fault %d: %s", f.ID, c.says(f, about)))
		}
	}
	if len(out) > 3 {
		out = append(out[:3], fmt.Sprintf("%d other faults", len(out)-3))
	}
	return strings.Join(out, "; ")
}

// endedBetween are the faults that ended in a stretch of time, in the order in which they did.
func (c *collected) endedBetween(from, to int64) []*history.Fault {
	var out []*history.Fault
	for i := range c.faults {
		if f := &c.faults[i]; f.Proven() && f.Healed != 0 && f.Healed >= from && f.Healed <= to {
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, func(a, b *history.Fault) int { return cmp.Compare(a.Healed, b.Healed) })
	return out
}

// noFaultWords name the fault that had just ended, if any: clusters often break at the end of one.
func (c *collected) noFaultWords(at int64, about concern) string {
	if at == 0 {
		return "not tied to a fault"
	}
	ended := c.endedBetween(at-narrate.Aftermath, at)
	if len(ended) == 0 {
		return "no fault was active"
	}
	last := ended[len(ended)-1]
	return fmt.Sprintf("fault %d had ended %s before: %s", last.ID, words.Length(at-last.Healed), c.says(last, about))
}

// shownFault is a fault with its evidence on the page.
type shownFault struct {
	*history.Fault
	Says  string
	Ended string // how long before the violation
}

// maxFaults bounds the faults that are listed one by one; all are drawn.
const maxFaults = 200

func (c *collected) Faults() []shownFault {
	var out []shownFault
	for i := range c.faults[:min(len(c.faults), c.room(maxFaults, 20))] {
		out = append(out, shownFault{Fault: &c.faults[i], Says: c.says(&c.faults[i], concern{})})
	}
	return out
}

// maxEnded bounds the faults of a story that had ended before it.
const maxEnded = 5

// Faults are the faults that were active at a violation's instant, and before them the last of
// those that ended shortly before its first operation, or since.
func (s *story) Faults() []shownFault {
	begins := s.V.Time
	for _, op := range s.operations {
		if s.cited[op.ID] && !s.lineage.IsAside(op) && op.Drain == nil {
			begins = min(begins, op.Invoke)
		}
	}
	var out []shownFault
	ended := slices.DeleteFunc(s.c.endedBetween(begins-narrate.Aftermath, s.V.Time), s.names)
	for _, f := range ended[max(0, len(ended)-maxEnded):] {
		out = append(out, shownFault{f, s.c.says(f, s.concern()), words.Length(s.V.Time - f.Healed)})
	}
	for i := range s.c.faults {
		if f := &s.c.faults[i]; s.names(f) {
			out = append(out, shownFault{Fault: f, Says: s.c.says(f, s.concern())})
		}
	}
	return out
}

// names reports whether a fault was active at the violation, or is its cause.
func (s *story) names(f *history.Fault) bool {
	return slices.Contains(s.V.Faults, f.ID) || s.V.Facts.Blames(f.ID)
}
