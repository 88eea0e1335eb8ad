package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/chaos"
	"soak/history"
	"soak/results/words"
)

// noTransition heads the column of the messages that were late by the clock alone.
const noTransition = "no transition"

// LatePairs counts the late messages by their type, and by the transition that they have met. Its
// Roles are the transitions.
func (c *collected) LatePairs() matrix {
	counts := map[string]map[string]int{}
	var m matrix
	for i := range c.faults {
		for _, pair := range c.faults[i].LatePairs() {
			column := cmp.Or(string(pair.Transition), noTransition)
			if counts[pair.Message] == nil {
				counts[pair.Message] = map[string]int{}
			}
			counts[pair.Message][column]++
			m.Roles = append(m.Roles, column)
		}
	}
	slices.Sort(m.Roles)
	m.Roles = slices.Compact(m.Roles)
	for _, message := range slices.Sorted(maps.Keys(counts)) {
		row := []string{message}
		for _, column := range m.Roles {
			cell := "–"
			if n := counts[message][column]; n > 0 {
				cell = fmt.Sprint(n)
			}
			row = append(row, cell)
		}
		m.Rows = append(m.Rows, row)
	}
	return m
}

const (
	// lateHarm is how long after its arrival a late message may be part of a story.
	lateHarm = 10 * second
	// A message that arrives at most justBefore the harm is told in any case.
	justBefore = 2 * second
	// lateShown bounds the messages of one fault among the steps.
	lateShown = 2
)

// lateSteps say when a fault's messages were sent, and when they went on.
func (s *story) lateSteps(f *history.Fault) (out []step) {
	harm := s.harmedAt()
	until := max(s.to, harm)
	if s.lineage.Loss != nil {
		until = max(until, s.lineage.Loss.Until())
	}
	messages := f.LateMessages()
	shown := min(len(messages), lateShown)
	if messages[0].Request == "" || f.Until == nil { // the others would say the same
		shown = 1
	}
	for _, m := range messages[:shown] {
		if m.Sent > until || m.Released != 0 && m.Released < s.from-lateHarm {
			continue
		}
		sender, receiver := m.Way()
		held := step{at: m.Sent, from: sender, to: sender, Fault: true, failed: true, rank: important}
		held.Text = fmt.Sprintf("fault %d holds back: %s", f.ID, m.Words())
		if s.names(f) || f.Until != nil {
			held.rank = essential
		}
		if m.Sent <= harm && (m.Released == 0 || m.Released >= harm-justBefore) {
			held.rank = traced
		}
		out = append(out, held)
		if m.Released == 0 {
			continue
		}
		delivered := step{at: m.Released, from: sender, to: receiver, Fault: true, answer: m.IsResponse(), rank: held.rank}
		delivered.Text = fmt.Sprintf("fault %d delivers, %s late: %s", f.ID, words.Length(m.Released-m.Sent), m.Words())
		out = append(out, delivered)
	}
	return out
}

// erasesBeforeLoss reports whether a node has lost its disk between a lost record's write and its
// loss. With late messages the harm comes long after, and the verdict blames the failover.
func (s *story) erasesBeforeLoss(f *history.Fault) bool {
	if !chaos.KindOf(f.Kind).ErasesDisk() || f.Effective <= s.V.Time {
		return false
	}
	loss := s.lineage.Loss
	return f.Effective < s.harmedAt() || loss != nil && f.Effective < loss.Until()
}

// harmedAt is when the fault began that the verdict blames, or else the violation's instant. That
// of a lost record is its write, which may be long before.
func (s *story) harmedAt() int64 {
	for i := range s.c.faults {
		if f := &s.c.faults[i]; s.V.Facts.Blames(f.ID) {
			return f.Asked
		}
	}
	return s.at()
}
