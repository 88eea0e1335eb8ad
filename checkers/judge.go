package checkers

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/index"
	"soak/history"
)

// ReportFormat is the version of verdict.json.
const ReportFormat = 1

// finishBudget bounds the time of one checker, and recordBudget adds time for each record of a long
// run. Both are far above what any checker needs. Budgets that decide anything are counted in steps
// instead, because a slow machine must not change the verdict of a folder.
const (
	finishBudget = 2 * time.Minute
	recordBudget = 20 * time.Microsecond
)

// Report is the judgement of a run: verdict.json.
type Report struct {
	Format       int       `json:"format"`
	Run          string    `json:"run"`
	Outcome      Outcome   `json:"outcome"`
	Sentence     string    `json:"sentence"`
	HarnessError string    `json:"harness_error,omitempty"` // why the harness failed
	Verdicts     []Verdict `json:"verdicts"`
	Notes        []string  `json:"notes,omitempty"`

	// LeftOut is "" if the run had all faults of its scenario. Else it says what the run had:
	// "only 2 of the scenario's 10 faults".
	LeftOut string `json:"left_out,omitempty"`
}

// ExitCode of a command that judged the run: 1 violated, 4 the harness failed, 3 inconclusive, 0
// holds. If several apply, the first in this order counts.
func (r *Report) ExitCode() int {
	switch {
	case r.Outcome == Violated:
		return 1
	case r.HarnessError != "":
		return 4
	case r.Outcome == Holds:
		return 0
	}
	return 3
}

// Pictures are files that show a violation, by file name.
type Pictures map[string][]byte

// Judge reads the run folder dir and feeds every checker of this version. The same folder gives the
// same report, byte for byte. An error means that the folder cannot be read (a *history.DamageError
// names the line). A checker that crashes or runs out of its budget is Inconclusive in the report,
// and does not affect the others.
//
// Records may wait in a temporary file, which is created in the run folder, or in the system's
// temporary folder if the run folder is read-only. The file has no name, and disappears with this
// call or with the process.
func Judge(dir string, run *history.Run) (*Report, Pictures, error) {
	return judgeOn(dir, newIntake(run, index.NewBuilder(run, storageFor(dir, inMemoryUpTo))))
}

func judgeOn(dir string, in intake) (*Report, Pictures, error) {
	defer in.builder.Close()
	r, pictures, err := judge(dir, in, newOn(in.shared))
	if failed := in.builder.Err(); err == nil && failed != nil {
		return nil, nil, fmt.Errorf("judging the run in %s: %w", dir, failed)
	}
	return r, pictures, err
}

func judge(dir string, in intake, cs []Checker) (*Report, Pictures, error) {
	f := newFeeder(in, cs)
	notes, err := history.ReadFolder(dir, history.Handler{
		Fault:     func(r *history.Fault) error { f.Fault(r); return nil },
		Operation: func(r *history.Operation) error { f.Operation(r); return nil },
		Event:     func(r *history.Event) error { f.Event(r); return nil },
		Metric:    func(r *history.Metric) error { f.Metric(r); return nil },
	})
	if err != nil {
		return nil, nil, fmt.Errorf("judging the run in %s: %w", dir, err)
	}
	r, pictures := f.report(notes)
	return r, pictures, nil
}

// Feeder judges a run from records in memory, without a folder.
type Feeder struct {
	intake
	guards []*guard
	fed    int64 // number of events and operations
}

// NewFeeder makes every checker of this version for a run. The description must be complete when Report is called.
func NewFeeder(run *history.Run) *Feeder {
	in := newIntake(run, index.NewBuilder(run, nil))
	return newFeeder(in, newOn(in.shared))
}

func newFeeder(in intake, cs []Checker) *Feeder {
	f := &Feeder{intake: in}
	for _, c := range cs {
		f.guards = append(f.guards, &guard{checker: c})
	}
	return f
}

// each calls do for every checker that has not failed.
func (f *Feeder) each(do func(Checker)) {
	for rest := f.guards; len(rest) > 0; {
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
func (f *Feeder) Event(e *history.Event) {
	f.fed++
	f.event(e)
	f.each(func(c Checker) { c.Event(e) })
}

// Operation shows every checker an operation. They may keep the pointer.
func (f *Feeder) Operation(op *history.Operation) {
	f.fed++
	f.operation(op)
	f.each(func(c Checker) { c.Operation(op) })
}

// Fault shows every checker a fault. They may keep the pointer.
func (f *Feeder) Fault(x *history.Fault) {
	f.fault(x)
	f.each(func(c Checker) { c.Fault(x) })
}

// Metric shows a second's measurements to those checkers that are Metered. They may keep the pointer.
func (f *Feeder) Metric(m *history.Metric) {
	f.shared.metric(m)
	f.each(func(c Checker) {
		if c, ok := c.(Metered); ok {
			c.Metric(m)
		}
	})
}

// Violations calls yield for each violation found so far, until yield returns false. Most checkers
// find theirs only in Report.
func (f *Feeder) Violations(yield func(checker string, v *Violation) bool) {
	for _, g := range f.guards {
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

// Report judges what was fed. Call it once, after the last record.
func (f *Feeder) Report() *Report {
	r, _ := f.report(history.Notes{})
	return r
}

func (f *Feeder) report(notes history.Notes) (*Report, Pictures) {
	run := f.shared.run
	r := &Report{Format: ReportFormat, Run: run.ID, HarnessError: run.HarnessError}
	r.Notes = append(append(r.Notes, run.Notes...), notes.Lines()...)
	if unfinished(run) {
		notes.Truncated = append(slices.Clone(notes.Truncated), history.HistoryFile)
	}
	f.shared.incomplete(notes)
	r.Verdicts = f.finishAll()
	for i := range r.Verdicts {
		for k := range r.Verdicts[i].Violations {
			v := &r.Verdicts[i].Violations[k]
			v.Place = place(v, run, f.shared.Faults())
		}
	}
	r.conclude()
	if name, named := software(run); named && r.Outcome == Holds {
		r.Sentence = attachedSentence(run, name, r.Verdicts) + settingsCaveat(run)
	}
	r.nameLeftOut(run, f.shared.Faults())
	if r.Outcome != Violated { // there it would read as the cause
		r.Sentence += excusedWords(r.Verdicts)
	}
	f.shared.nameQuotas(r)
	pictures := Pictures{}
	f.each(func(c Checker) {
		if c, ok := c.(interface{ Pictures() Pictures }); ok {
			maps.Copy(pictures, c.Pictures())
		}
	})
	return r, pictures
}

// unfinished reports whether the runner ended before it had recorded all operations that it had
// started. A killed runner leaves no partial line that would show this, because lines are written
// whole. A failed write may also end exactly between two lines.
func unfinished(run *history.Run) bool {
	n := len(run.Phases)
	return n == 0 || run.Phases[n-1].End == 0 || run.HistoryCut
}

// conclude takes the worst outcome of all verdicts. NotApplicable does not count.
func (r *Report) conclude() {
	of := map[Outcome][]*Verdict{}
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		of[v.Outcome] = append(of[v.Outcome], v)
	}
	switch {
	case len(of[Violated]) > 0:
		r.Outcome = Violated
		r.Sentence = said(of[Violated])
	case len(of[Inconclusive]) > 0:
		r.Outcome = Inconclusive
		// Coverage names what the run lacks. Other checkers are mostly inconclusive for the same
		// reason.
		for _, v := range of[Inconclusive] {
			if v.Checker == Coverage {
				of[Inconclusive] = []*Verdict{v}
				break
			}
		}
		r.Sentence = said(of[Inconclusive])
	case len(of[Holds]) > 0:
		r.Outcome = Holds
		r.Sentence = fmt.Sprintf("%s hold", plural(int64(len(of[Holds])), "checker"))
		if len(of[Holds]) == 1 {
			r.Sentence = "1 checker holds"
		}
		if n := len(of[NotApplicable]); n > 0 {
			r.Sentence += fmt.Sprintf(", %d not judged", n)
		}
	default:
		r.Outcome, r.Sentence = Inconclusive, "no checker could judge the run"
	}
}

// said is the reason of the first verdict, and the names of the other checkers with this outcome.
func said(vs []*Verdict) string {
	s := vs[0].Checker + ": " + vs[0].Reason
	var others []string
	for _, v := range vs[1:] {
		others = append(others, v.Checker)
	}
	if len(others) > 0 {
		s += "; also " + strings.Join(others, ", ")
	}
	return s
}

// guard keeps a failure of one checker from the others.
type guard struct {
	checker Checker
	why     string // why the checker can no longer be used
}

func (g *guard) do(f func()) {
	if g.why != "" {
		return
	}
	defer func() {
		if p := recover(); p != nil {
			g.crash(p)
		}
	}()
	f()
}

func (g *guard) crash(p any) { g.why = fmt.Sprintf("the checker crashed: %v", p) }

// finish gets the verdict within the budget. A checker that takes longer is abandoned: its
// goroutine goes on, but nobody waits for it, and what it found must not be read.
func (g *guard) finish(budget time.Duration) Verdict {
	var v Verdict
	inner, done := *g, make(chan struct{})
	go func() {
		defer close(done)
		inner.do(func() { v = settled(inner.checker).Finish() })
		if c, ok := inner.checker.(interface{ release() }); ok {
			inner.do(c.release)
		}
		if inner.why != "" {
			v = inner.crashed()
		}
	}()
	timer := time.NewTimer(budget)
	defer timer.Stop()
	select {
	case <-done:
		g.why = inner.why
		return v
	case <-timer.C:
		g.why = "the checker ran out of time"
		return Verdict{Checker: g.checker.ID(), Reason: g.why}
	}
}

// settled tells a checker that all records are fed, so that it can rule on anomalies.
func settled(c Checker) Checker {
	if c, ok := c.(interface{ settle() }); ok {
		c.settle()
	}
	return c
}

// crashed is the verdict of a checker that crashed. Violations found before the crash still count.
func (g *guard) crashed() Verdict {
	v := Verdict{Checker: g.checker.ID(), Reason: g.why}
	again := guard{checker: g.checker}
	again.do(func() {
		if found := settled(g.checker).Violations(); len(found) > 0 {
			v.Outcome, v.Violations, v.Reason = Violated, found, found[0].Sentence+"; then "+g.why
		}
	})
	return v
}
