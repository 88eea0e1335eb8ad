package lineage

import (
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
)

// WrongMetadata is a metadata answer that cannot be true, and the operations that it contradicts.
type WrongMetadata struct {
	Window       checkers.Window
	Found        bool               // false if the search was too long, or operations are missing
	Contradicted *history.Operation // the last write that the answer contradicts; nil if there is none

	answer *history.Operation // nil if it is not in the evidence
	core   map[string]bool    // by id: the answer and the writes that it contradicts; may be empty
	inside map[string]bool    // by id: the operations of the window
	during state.Window       // from the contradicted write to the answer
}

// FindContradiction looks for what a metadata answer contradicts, in the operations that the
// violation names. It must be called before the first event. If the answer contradicts no single
// write, records matter from since on.
func (l *Lineage) FindContradiction(ops []*history.Operation, since int64, run Timeline) {
	v := l.violation
	m := &WrongMetadata{
		core:   map[string]bool{},
		inside: map[string]bool{},
		during: state.Window{From: since, To: v.Time},
	}
	l.Metadata = m
	m.findWindow(ops)
	for _, op := range ops {
		if m.answer == nil && op.Complete == v.Time && slices.Contains(v.Nodes, op.Node) {
			m.answer = op
		}
	}
	if m.answer == nil || m.answer.Node == 0 {
		return
	}
	l.Knew = &NodeKnowledge{run: run, node: m.answer.Node, answer: m.answer}
	if m.Contradicted != nil {
		l.Knew.index = m.Contradicted.Meta.Index
	}
}

// findWindow finds the fewest operations that no order explains, with the answer among them.
func (m *WrongMetadata) findWindow(ops []*history.Operation) {
	window, found := checkers.Unexplained(ops, m.during.To)
	// An operation without a response, which took effect in no order, only stretches the axis.
	window.Operations = slices.DeleteFunc(window.Operations, func(o checkers.WindowOperation) bool {
		return o.Open && len(o.After) == 0
	})
	if !found || len(window.Operations) == 0 {
		return
	}
	m.Window, m.Found = window, true
	for _, o := range window.Operations {
		m.inside[o.Operation.ID] = true
		if o.Last {
			m.answer = o.Operation
		}
	}
	for _, op := range window.Core() {
		m.core[op.ID] = true
		if op != m.answer && (m.Contradicted == nil || op.Complete > m.Contradicted.Complete) {
			m.Contradicted, m.during.From = op, op.Invoke
		}
	}
}

// HasWindow reports whether the violation is a metadata answer, and its window was found.
func (l *Lineage) HasWindow() bool { return l.Metadata != nil && l.Metadata.Found }

// OutsideWindow reports whether there is such a window, and an operation is not in it.
func (l *Lineage) OutsideWindow(op *history.Operation) bool {
	return l.HasWindow() && !l.Metadata.inside[op.ID]
}

// IsAside reports whether an operation only surrounds what went wrong, and may well be true.
func (l *Lineage) IsAside(op *history.Operation) bool {
	if !l.HasWindow() || op.Meta == nil {
		return false
	}
	return len(l.Metadata.core) > 0 && !l.Metadata.core[op.ID]
}

// Omits reports whether an operation is not worth a step: it ended before the contradicted write
// began, or it began after the answer.
func (l *Lineage) Omits(op *history.Operation) bool {
	m := l.Metadata
	if !l.HasWindow() || m.core[op.ID] {
		return false
	}
	return op.Complete != 0 && op.Complete < m.during.From || op.Invoke > m.during.To
}

// OmitsEvent reports whether an event is not worth a step: it is outside the time from the
// contradicted write to the answer, or a restarted node applies an older entry again.
func (l *Lineage) OmitsEvent(e *history.Event) bool {
	if _, matters := l.Meaning(e); matters || !l.HasWindow() {
		return false
	}
	m := l.Metadata
	afterAnswer := e.Time > m.during.To
	switch b := e.Body.(type) {
	case *history.Apply:
		return !m.during.Has(e.Time) || m.Contradicted != nil && b.Index < m.Contradicted.Meta.Index
	case *history.Claim:
		return true // the entry's own steps say the same
	case *history.Propose:
		return !m.during.Has(e.Time)
	case *history.RoleChange, *history.Started, *history.Exit:
		return afterAnswer && !slices.Contains(l.violation.Nodes, e.Node)
	}
	return afterAnswer
}
