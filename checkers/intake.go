package checkers

import (
	"sync"

	"soak/checkers/internal/index"
	"soak/history"
)

// intake takes each record before any checker sees it. Checkers get only its shared part, from
// which they cannot reach the builder.
type intake struct {
	shared  *shared
	builder *index.Builder
}

func newIntake(run *history.Run, b *index.Builder) intake {
	s := &shared{Index: b.Index(), run: run, offsetsAtOnce: auditStretch, fetchesAtOnce: fetchesAtATime}
	s.exempt = sync.OnceValue(s.unsynced)
	s.states = sync.OnceValue(s.isrs)
	s.kept = newRetained(s)
	return intake{s, b}
}

func (in intake) fault(f *history.Fault) { in.builder.Fault(f) }

func (in intake) event(e *history.Event) {
	in.builder.Event(e)
	if !in.builder.Live() {
		in.shared.kept.see(e)
	}
}

func (in intake) operation(op *history.Operation) {
	in.builder.Operation(op)
	if !in.builder.Live() {
		in.shared.quotas.add(op)
	}
}

// judgedAlone is a checker whose caller feeds it alone, so it fills what it shares with others by
// itself.
type judgedAlone struct {
	Checker
	intake
}

func (c judgedAlone) Event(e *history.Event) {
	c.event(e)
	c.Checker.Event(e)
}

func (c judgedAlone) Operation(op *history.Operation) {
	c.operation(op)
	c.Checker.Operation(op)
}

func (c judgedAlone) Fault(f *history.Fault) {
	c.fault(f)
	c.Checker.Fault(f)
}
