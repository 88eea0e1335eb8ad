package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

// MaxViolations bounds the violations that a checker keeps with their evidence. It is far above
// what anybody reads. All violations are counted.
const MaxViolations = 1000

// maxLateSymptoms bounds the violations that are kept beyond MaxViolations, as each is the first
// of its kind and symptom. Without them, one frequent bug would hide all that show later.
const maxLateSymptoms = 200

// kindAndSymptom is what names a violation's failure.
type kindAndSymptom struct{ kind, symptom string }

// measureViolations counts all violations of a checker, kept or not.
const measureViolations = "violations"

// Base is what every checker has: its entry, its violations, and what it shares with the others.
// Checkers embed it.
type Base struct {
	*Shared
	entry    *Entry
	Found    []Violation
	Totals   Totals
	rulings  rulings
	attached int // how many violations of Found have their faults set
	among    int // of how many faults

	keptSymptoms map[kindAndSymptom]bool
	repeats      int64 // counts the violations that were dropped, and have a symptom that is kept

	differences []string
}

// ID implements Checker.
func (l *Base) ID() string { return l.entry.ID }

// based is a checker that embeds Base.
type based interface{ base() *Base }

func (l *Base) base() *Base { return l }

// Event, Operation and Fault do nothing: the index has taken the record already.
func (l *Base) Event(*history.Event) {}

func (l *Base) Operation(*history.Operation) {}

func (l *Base) Fault(*history.Fault) {}

// Inspect sees every violation that is reported. Tests set it once, to check the facts of all.
var Inspect = func(*Entry, Violation) {}

// Violate reports an anomaly of which only the violation is known (excuse.go).
func (l *Base) Violate(v Violation) { l.Suspect(Anomaly{Violation: v}) }

// convict records an anomaly that nothing excuses.
func (l *Base) convict(v Violation) {
	Inspect(l.entry, v)
	l.Tally(v.Kind, 1)
	symptom := kindAndSymptom{v.Kind, v.Facts.Symptom}
	switch {
	case len(l.Found) >= MaxViolations && l.keptSymptoms[symptom]:
		l.repeats++
	case len(l.Found) < MaxViolations+maxLateSymptoms:
		if l.keptSymptoms == nil {
			l.keptSymptoms = map[kindAndSymptom]bool{}
		}
		l.keptSymptoms[symptom] = true
		l.Found = append(l.Found, v)
	}
}

// Tally counts violations that are not kept.
func (l *Base) Tally(kind string, n int64) {
	if n <= 0 {
		return
	}
	if l.Totals.Kinds == nil {
		l.Totals.Kinds = map[string]int64{}
	}
	l.Totals.Violations += n
	l.Totals.Kinds[kind] += n
}

// Report reports a violation by the events and operations that show it.
func (l *Base) Report(kind string, nodes []int32, facts Facts, sentence string, by ...any) {
	l.Violate(ShownBy(kind, nodes, facts, sentence, by...))
}

// ShownBy is a violation that events and operations show. The last one gives its time.
func ShownBy(kind string, nodes []int32, facts Facts, sentence string, by ...any) Violation {
	v := Violation{Kind: kind, Nodes: nodes, Sentence: sentence, Facts: facts}
	for _, r := range by {
		switch r := r.(type) {
		case *history.Event:
			v.Time, v.Evidence = r.Time, append(v.Evidence, EventLine(r))
		case *history.Operation:
			v.Time, v.Evidence = r.Complete, append(v.Evidence, OperationLine(r))
			v.Operations = append(v.Operations, r.ID)
		}
	}
	return v
}

// Counted reports whether a further violation is only counted, and counts it. The caller need not
// fetch its evidence then.
func (l *Base) Counted(kind string) bool {
	if len(l.Found) < MaxViolations {
		return false
	}
	l.Tally(kind, 1)
	return true
}

// Violations implements Checker. Each violation names the faults that were active at its time.
func (l *Base) Violations() []Violation {
	if l.among != len(l.Faults()) {
		l.attached, l.among = 0, len(l.Faults())
	}
	for ; l.attached < len(l.Found); l.attached++ {
		v := &l.Found[l.attached]
		blameRot(v, l.Faults())
		v.Faults = nil
		for _, f := range l.Faults() {
			if Touches(f, v.Time) {
				v.Faults = append(v.Faults, f.ID)
			}
		}
	}
	return l.Found
}

// Verdict is Violated, with the first violation as its reason, else Inconclusive with the reasons
// given, else Holds. It names what was excused.
func (l *Base) Verdict(checked int64, what, holds string, missing []string) Verdict {
	l.Settle()
	v := Verdict{Checker: l.ID(), Checked: checked, CheckedWhat: what, Violations: l.Violations(), Totals: l.Totals, Excused: l.rulings.all()}
	v.Totals.KeepsEachSymptom = l.repeats > 0 && l.repeats == v.Totals.Violations-int64(len(l.Found))
	missing = append(l.rulings.doubts(v.Excused), missing...)
	switch {
	case l.Totals.Violations > 0:
		v.Outcome, v.Reason = Violated, l.Found[0].Sentence
		if l.Totals.Violations > 1 {
			v.Reason += fmt.Sprintf(" (and %d more)", l.Totals.Violations-1)
		}
		v.Measures = append(v.Measures, Measure{Name: measureViolations, Seen: l.Totals.Violations})
		v.Missing = english.Abridge(missing, maxMissing) // who accepts the violations has not accepted these
	case len(missing) > 0:
		v.Outcome, v.Reason = Inconclusive, Listed(missing)
		if len(missing) > 1 {
			v.Missing = english.Abridge(missing, maxMissing)
		}
	default:
		v.Outcome, v.Reason = Holds, holds+toleratedWords(v.Excused)
	}
	if v.Differences = l.differences; len(l.differences) > 0 {
		v.Reason += "; differs from Kafka: " + strings.Join(l.differences, "; ")
	}
	return v
}

// maxMissing bounds Verdict.Missing: a dead node leaves hundreds of replicas unread.
const maxMissing = 16

// ViolateBy reports a violation with the operations that show it. The last one gives its time.
func (l *Base) ViolateBy(v Violation, by ...*history.Operation) { l.Violate(Evidenced(v, by...)) }

// Evidenced adds the operations that show a violation. The last one gives its time.
func Evidenced(v Violation, by ...*history.Operation) Violation {
	for _, op := range by {
		v.Time, v.Operations, v.Evidence = op.Complete, append(v.Operations, op.ID), append(v.Evidence, OperationLine(op))
	}
	return v
}

// SortViolations orders the violations. The first is the verdict's reason.
func (l *Base) SortViolations(by func(a, b Violation) int) {
	slices.SortStableFunc(l.Found, by)
	l.attached = 0
}

// EarliestFirst is for checkers that do not judge in the order of time.
func (l *Base) EarliestFirst() {
	l.SortViolations(func(a, b Violation) int { return cmp.Compare(a.Time, b.Time) })
}

// Differ notes a harmless way in which a server that is not Exact differs from Kafka. The verdict
// names it once. The checker must still judge the guarantee behind it.
func (l *Base) Differ(how string) {
	if !slices.Contains(l.differences, how) {
		l.differences = append(l.differences, how)
	}
}
