package judge

import (
	"maps"
	"slices"

	"soak/history"
	"soak/history/traffic"
)

// Panel feeds the checkers of one run, and gets their verdicts. One that crashes or takes too long
// does not affect the others.
type Panel struct {
	in     Intake
	guards []*guard
	fed    int64 // number of events and operations
}

// NewPanel takes checkers that were made on the intake's shared part.
func NewPanel(in Intake, checkers []Checker) *Panel {
	p := &Panel{in: in}
	for _, c := range checkers {
		p.guards = append(p.guards, &guard{checker: c})
	}
	return p
}

// each calls do for every checker that has not failed.
func (p *Panel) each(do func(Checker)) {
	for rest := p.guards; len(rest) > 0; {
		rest = untilCrash(rest, do)
	}
}

// untilCrash returns the checkers behind one that crashes. One recover for all costs a night
// seconds less than one for each.
func untilCrash(guards []*guard, do func(Checker)) (rest []*guard) {
	i := 0
	defer func() {
		if p := recover(); p != nil {
			guards[i].crash(p)
			rest = guards[i+1:]
		}
	}()
	for ; i < len(guards); i++ {
		if g := guards[i]; g.why == "" {
			do(g.checker)
		}
	}
	return nil
}

// Event shows every checker an event. They may keep the pointer.
func (p *Panel) Event(e *history.Event) {
	p.fed++
	p.in.Event(e)
	p.each(func(c Checker) { c.Event(e) })
}

// Operation shows every checker an operation. They may keep the pointer.
func (p *Panel) Operation(op *history.Operation) {
	p.fed++
	op = withKnownOutcome(op)
	p.in.Operation(op)
	if op.HasWeakAcks() { // it must not pass for a sign that replication works
		return
	}
	p.each(func(c Checker) { c.Operation(op) })
}

// Fault shows every checker a fault. They may keep the pointer.
func (p *Panel) Fault(x *history.Fault) {
	p.in.Fault(x)
	p.each(func(c Checker) { c.Fault(x) })
}

// Traffic keeps a record for the checkers that walk them.
func (p *Panel) Traffic(r *traffic.Record) { p.in.Traffic(r) }

// Metric shows a second's measurements to the checkers that are Metered.
func (p *Panel) Metric(m *history.Metric) {
	p.in.Metric(m)
	p.each(func(c Checker) {
		if c, ok := c.(Metered); ok {
			c.Metric(m)
		}
	})
}

// Violations calls yield for each violation found so far, until yield returns false. Most checkers
// find theirs only in Report.
func (p *Panel) Violations(yield func(checker string, v *Violation) bool) {
	for _, g := range p.guards {
		if g.why != "" {
			continue
		}
		var found []Violation
		g.do(func() { found = g.checker.Violations() })
		for i := range found {
			if !yield(g.checker.ID(), &found[i]) {
				return
			}
		}
	}
}

// Verdicts judges what was fed, in the order of the checkers. Call it once, after the last record.
// The notes say which files may lack records.
func (p *Panel) Verdicts(notes history.Notes) []Verdict {
	s := p.in.Shared
	if Unfinished(s.Run) {
		notes.Truncated = append(slices.Clone(notes.Truncated), history.HistoryFile)
	}
	p.in.Incomplete(notes)
	verdicts := p.finishAll()
	s.NameKnown(verdicts)
	for i := range verdicts {
		if s.Traits().NodesBehindGateway {
			verdicts[i].callGateway()
		}
		for k := range verdicts[i].Violations {
			v := &verdicts[i].Violations[k]
			v.Place = place(v, s.Run, s.Faults())
		}
	}
	return verdicts
}

// Pictures are those that the checkers draw of their violations, after their verdicts.
func (p *Panel) Pictures() Pictures {
	pictures := Pictures{}
	p.each(func(c Checker) {
		if c, ok := c.(interface{ Pictures() Pictures }); ok {
			maps.Copy(pictures, c.Pictures())
		}
	})
	return pictures
}

// Unfinished reports whether the runner ended before it had recorded all operations that it had
// started. A killed runner leaves no partial line that would show this, because lines are written
// whole. A failed write may also end exactly between two lines.
func Unfinished(run *history.Run) bool {
	n := len(run.Phases)
	return n == 0 || run.Phases[n-1].End == 0 || run.HistoryCut
}
