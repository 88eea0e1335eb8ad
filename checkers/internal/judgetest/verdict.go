package judgetest

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
)

// intakes lets tests feed a checker's index, which the checker itself cannot do.
var intakes sync.Map // *shared → intake

// SharedOn is the shared data on the index that a builder fills.
func SharedOn(run *history.Run, b *index.Builder) *judge.Shared {
	in := judge.NewIntake(run, b)
	intakes.Store(in.Shared, in)
	return in.Shared
}

// NewShared is the shared data of a run whose records wait in a storage; nil: in memory.
func NewShared(run *history.Run, s *index.Storage) *judge.Shared {
	return SharedOn(run, index.NewBuilder(run, s))
}

// IntakeOf fills what checkers share.
func IntakeOf(s *judge.Shared) judge.Intake {
	in, _ := intakes.Load(s)
	return in.(judge.Intake)
}

// Alone is the shared data for a checker that is tested by itself. Records wait in a spill, as
// those of a folder do.
func Alone(run *history.Run) *judge.Shared { return NewShared(run, &index.Storage{}) }

// Feed gives a story to checkers that share their data, and returns the verdict of the last.
func Feed(c judge.Checker, s *Story, before ...judge.Checker) judge.Verdict {
	of, all := sharedBy(c), EveryChecker(append(before, c))
	for _, f := range s.Faults {
		IntakeOf(of).Fault(f)
	}
	for _, op := range s.Ops {
		IntakeOf(of).Operation(op)
		all.Operation(op)
	}
	for _, e := range s.Events {
		IntakeOf(of).Event(e)
		all.Event(e)
	}
	for _, r := range s.Traffic {
		IntakeOf(of).Traffic(r)
	}
	for _, c := range before {
		judge.Settled(c).Finish()
	}
	v := judge.Settled(c).Finish()
	of.NameKnown([]judge.Verdict{v})
	return v
}

// Wants checks an outcome, the kinds of the violations in order, and a part of the reason.
func Wants(t *testing.T, v judge.Verdict, outcome judge.Outcome, reason string, kinds ...string) {
	t.Helper()
	var got []string
	for _, x := range v.Violations {
		got = append(got, x.Kind)
		if x.Sentence == "" || len(x.Evidence) == 0 {
			t.Errorf("a violation without sentence or evidence: %+v", x)
		}
	}
	if v.Outcome != outcome || fmt.Sprint(got) != fmt.Sprint(kinds) || !strings.Contains(v.Reason, reason) {
		t.Errorf("got %s, %v: %s\nwant %s, %v: …%s…", v.Outcome, got, v.Reason, outcome, kinds, reason)
	}
}

// sharedBy is what a checker has embedded.
func sharedBy(c judge.Checker) *judge.Shared {
	return reflect.ValueOf(c).Elem().FieldByName("Shared").Interface().(*judge.Shared)
}

// Verdict is that of a checker on the story. The checkers before it finish first.
func (s *Story) Verdict(e *judge.Entry, before ...*judge.Entry) judge.Verdict {
	of := Alone(&s.Run)
	var first []judge.Checker
	for _, b := range before {
		first = append(first, b.Make(of))
	}
	return Feed(e.Make(of), s, first...)
}

// AnyChecker is the base of a checker that exists only in a test.
func AnyChecker(id string, s *judge.Shared) judge.Base {
	return (&judge.Entry{Info: judge.Info{ID: id}}).Base(s)
}

// FinishedOnSends is a checker that has judged some sends, as a run's panel has it do.
func FinishedOnSends(t *testing.T, e *judge.Entry) judge.Checker {
	t.Helper()
	s := NewStory()
	s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: 2}}
	of := Alone(&s.Run)
	c := e.Make(of)
	p := judge.NewPanel(IntakeOf(of), []judge.Checker{c})
	for i := range uint64(20) {
		p.Operation(s.Op(history.Operation{Client: "p", Produce: &history.ProduceOp{
			Topic: "orders", Producer: 1, Incarnation: 1, FirstSeq: i, Count: 1, Acks: -1, Acked: -1, Offsets: []int64{int64(i)},
		}}))
	}
	if v := p.Verdicts(history.Notes{})[0]; strings.Contains(v.Reason, "the checker crashed") || strings.Contains(v.Reason, "ran out of time") {
		t.Fatal(v.Reason)
	}
	return c
}

// MeteredVerdict is Verdict for a checker that needs the measurements of each second.
func (s *Story) MeteredVerdict(e *judge.Entry, metrics []*history.Metric) judge.Verdict {
	c := e.Make(Alone(&s.Run))
	for _, m := range metrics {
		c.(judge.Metered).Metric(m)
	}
	return Feed(c, s)
}

// WantsExcused checks a verdict's excused anomalies, each as "kind by excuse".
func WantsExcused(t *testing.T, v judge.Verdict, outcome judge.Outcome, want ...string) {
	t.Helper()
	var got []string
	for _, x := range v.Excused {
		got = append(got, fmt.Sprintf("%s by %s", x.Kind, x.Excuse))
		if x.Count < 1 || x.Place == "" || x.Why == "" || x.Example == "" || x.To == 0 || x.To == judge.Never || x.From > x.To {
			t.Errorf("no count, place, reason, example or end: %+v", x)
		}
	}
	if v.Outcome != outcome || !slices.Equal(got, want) {
		t.Errorf("got %s with %q: %s\nwant %s with %q", v.Outcome, got, v.Reason, outcome, want)
	}
}

func Heap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// EveryChecker feeds all checkers as one.
type EveryChecker []judge.Checker

func (e EveryChecker) ID() string                    { return "all" }
func (e EveryChecker) Fault(*history.Fault)          {}
func (e EveryChecker) Violations() []judge.Violation { return nil }
func (e EveryChecker) Finish() judge.Verdict         { return judge.Verdict{} }
func (e EveryChecker) Event(x *history.Event)        { e.each(func(c judge.Checker) { c.Event(x) }) }
func (e EveryChecker) Operation(op *history.Operation) {
	e.each(func(c judge.Checker) { c.Operation(op) })
}
func (e EveryChecker) each(do func(judge.Checker)) {
	for _, c := range e {
		do(c)
	}
}

func (e EveryChecker) Metric(m *history.Metric) {
	e.each(func(c judge.Checker) {
		if x, ok := c.(judge.Metered); ok {
			x.Metric(m)
		}
	})
}

// Pressed is what checkers share of a run whose machine had a CPU pressure between two instants.
func Pressed(run *history.Run, from, to int64, percent int) *judge.Shared {
	s := Alone(run)
	for at := from + judge.NanosOfSecond; at <= to; at += judge.NanosOfSecond {
		IntakeOf(s).Metric(&history.Metric{Time: at, Interval: judge.NanosOfSecond, CPUPressure: percent})
	}
	return s
}
