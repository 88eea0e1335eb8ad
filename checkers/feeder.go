package checkers

import (
	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
)

// Feeder judges a run from records in memory, without a folder.
type Feeder struct {
	shared *judge.Shared
	panel  *judge.Panel
}

// NewFeeder makes every checker of this version for a run. The description must be complete when
// Report is called.
func NewFeeder(run *history.Run) *Feeder {
	in := judge.NewIntake(run, index.NewBuilder(run, nil))
	return newFeeder(in, newOn(in.Shared))
}

func newFeeder(in judge.Intake, cs []Checker) *Feeder {
	return &Feeder{in.Shared, judge.NewPanel(in, cs)}
}

// Event shows every checker an event. They may keep the pointer.
func (f *Feeder) Event(e *history.Event) { f.panel.Event(e) }

// Operation shows every checker an operation. They may keep the pointer.
func (f *Feeder) Operation(op *history.Operation) { f.panel.Operation(op) }

// Fault shows every checker a fault. They may keep the pointer.
func (f *Feeder) Fault(x *history.Fault) { f.panel.Fault(x) }

// Metric shows a second's measurements to those checkers that are Metered. They may keep the pointer.
func (f *Feeder) Metric(m *history.Metric) { f.panel.Metric(m) }

// Traffic takes a record of the clients' requests, and keeps it.
func (f *Feeder) Traffic(r *traffic.Record) { f.panel.Traffic(r) }

// Violations calls yield for each violation found so far, until yield returns false. Most checkers
// find theirs only in Report.
func (f *Feeder) Violations(yield func(checker string, v *Violation) bool) { f.panel.Violations(yield) }

// Report judges what was fed. Call it once, after the last record.
func (f *Feeder) Report() *Report { return f.report(history.Notes{}) }

func (f *Feeder) report(notes history.Notes) *Report {
	return newReport(f.shared, f.panel.Verdicts(notes), notes)
}
