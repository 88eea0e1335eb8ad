package judge

import (
	"sync"

	"soak/checkers/internal/index"
	"soak/history"
)

// Intake takes each record before any checker sees it. Checkers get only its shared part, from
// which they cannot reach the builder.
type Intake struct {
	Shared  *Shared
	Builder *index.Builder
}

// NewIntake makes what the checkers of a run share, on the index that a builder fills.
func NewIntake(run *history.Run, b *index.Builder) Intake {
	s := &Shared{Index: b.Index(), Run: run, OffsetsAtOnce: AuditStretch, FetchesAtOnce: FetchesAtATime, own: map[any]any{}, errors: errorCounts{}}
	s.ownMinISR = map[string]int{}
	s.Exempt = sync.OnceValue(s.unsynced)
	s.Timeline = sync.OnceValue(s.newTimeline)
	s.Retention = newRetained(s)
	s.limits = limitRecords{ends: map[int32][]int64{}, samples: map[int32][]nodeSample{}}
	s.Live = b.Live()
	return Intake{s, b}
}

func (in Intake) Fault(f *history.Fault) { in.Builder.Fault(f) }

func (in Intake) Event(e *history.Event) {
	in.Builder.Event(e)
	in.Shared.limits.see(e)
	if !in.Builder.Live() {
		in.Shared.Retention.see(e)
		in.Shared.seeForTimeline(e)
	}
}

func (in Intake) Operation(op *history.Operation) {
	in.Builder.Operation(op)
	if !in.Builder.Live() {
		in.Shared.quotas.add(op)
		in.Shared.noteWrite(op)
		in.Shared.seeCreation(op)
		if mayRefuseLoad(in.Shared.Run) {
			in.Shared.errors.add(op)
		}
	}
}

func (in Intake) Metric(m *history.Metric) {
	in.Shared.notePressure(m)
	if in.Shared.Run.Footprint != nil && !in.Builder.Live() {
		in.Shared.limits.measure(m)
	}
}

// Incomplete is called if records may be missing.
func (in Intake) Incomplete(n history.Notes) { in.Shared.notes = n }

// SelfFed is for a checker whose caller feeds it alone: it fills what it shares with others itself.
func SelfFed(c Checker, in Intake) Checker { return judgedAlone{c, in} }

type judgedAlone struct {
	Checker
	in Intake
}

func (c judgedAlone) Event(e *history.Event) {
	c.in.Event(e)
	c.Checker.Event(e)
}

func (c judgedAlone) Operation(op *history.Operation) {
	c.in.Operation(op)
	c.Checker.Operation(op)
}

func (c judgedAlone) Fault(f *history.Fault) {
	c.in.Fault(f)
	c.Checker.Fault(f)
}
