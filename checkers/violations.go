package checkers

import (
	"fmt"
	"strings"

	"soak/checkers/internal/index"
	"soak/history"
)

// maxViolations bounds the violations that a checker keeps with their evidence. It is far above
// what anybody reads. All violations are counted.
const maxViolations = 1000

// measureViolations counts all violations of a checker, kept or not.
const measureViolations = "violations"

// violations is what every checker has: its id, its violations, and what it shares with the others.
// Checkers embed it.
type violations struct {
	*shared
	id       string
	found    []Violation
	totals   Totals
	rulings  rulings
	attached int // how many violations of found have their faults set
	among    int // of how many faults
}

func (l *violations) ID() string { return l.id }

func (l *violations) Event(*history.Event) {}

func (l *violations) Operation(*history.Operation) {}

func (l *violations) Fault(*history.Fault) {}

// inspect sees every violation that is reported. Tests set it once, to check the facts of all.
var inspect = func(checker string, v Violation) {}

// violate reports an anomaly of which only the violation is known (excuse.go).
func (l *violations) violate(v Violation) { l.suspect(anomaly{Violation: v}) }

// convict records an anomaly that nothing excuses.
func (l *violations) convict(v Violation) {
	inspect(l.id, v)
	l.tally(v.Kind, 1)
	if len(l.found) < maxViolations {
		l.found = append(l.found, v)
	}
}

func (l *violations) tally(kind string, n int64) {
	if n <= 0 {
		return
	}
	if l.totals.Kinds == nil {
		l.totals.Kinds = map[string]int64{}
	}
	l.totals.Violations += n
	l.totals.Kinds[kind] += n
}

// report reports a violation by the events and operations that show it.
func (l *violations) report(kind string, nodes []int32, facts Facts, sentence string, by ...any) {
	l.violate(shownBy(kind, nodes, facts, sentence, by...))
}

// shownBy is a violation that events and operations show. The last one gives its time.
func shownBy(kind string, nodes []int32, facts Facts, sentence string, by ...any) Violation {
	v := Violation{Kind: kind, Nodes: nodes, Sentence: sentence, Facts: facts}
	for _, r := range by {
		switch r := r.(type) {
		case *history.Event:
			v.Time, v.Evidence = r.Time, append(v.Evidence, eventLine(r))
		case *history.Operation:
			v.Time, v.Evidence = r.Complete, append(v.Evidence, opLine(r))
			v.Operations = append(v.Operations, r.ID)
		}
	}
	return v
}

// counted reports whether a further violation is only counted, and counts it. The caller need not
// fetch its evidence then.
func (l *violations) counted(kind string) bool {
	if len(l.found) < maxViolations {
		return false
	}
	l.tally(kind, 1)
	return true
}

// Violations implements Checker. Each violation names the faults that were active at its time.
func (l *violations) Violations() []Violation {
	if l.among != len(l.Faults()) {
		l.attached, l.among = 0, len(l.Faults())
	}
	for ; l.attached < len(l.found); l.attached++ {
		v := &l.found[l.attached]
		v.Faults = nil
		for _, f := range l.Faults() {
			if touches(f, v.Time) {
				v.Faults = append(v.Faults, f.ID)
			}
		}
	}
	return l.found
}

// touches reports whether an instant lies between the request for a fault and the confirmation of
// its end.
func touches(f *history.Fault, at int64) bool {
	return at != 0 && f.Asked != 0 && f.Asked <= at && (f.Healed == 0 || at <= f.Healed)
}

// verdict is Violated, with the first violation as its reason, else Inconclusive with the reasons given,
// else Holds. It names what was excused.
func (l *violations) verdict(checked int64, what, holds string, missing []string) Verdict {
	l.settle()
	v := Verdict{Checker: l.id, Checked: checked, CheckedWhat: what, Violations: l.Violations(), Totals: l.totals, Excused: l.rulings.all()}
	missing = append(l.rulings.doubts(v.Excused), missing...)
	switch {
	case l.totals.Violations > 0:
		v.Outcome, v.Reason = Violated, l.found[0].Sentence
		if l.totals.Violations > 1 {
			v.Reason += fmt.Sprintf(" (and %d more)", l.totals.Violations-1)
		}
		v.Measures = append(v.Measures, Measure{Name: measureViolations, Seen: l.totals.Violations})
	case len(missing) > 0:
		v.Outcome, v.Reason = Inconclusive, list(missing)
		if len(missing) > 1 {
			v.Missing = abridged(missing, maxMissing)
		}
	default:
		v.Outcome, v.Reason = Holds, holds+toleratedWords(v.Excused)
	}
	return v
}

// clock writes an instant as a run's report does: in seconds since the beginning of the first
// phase.
func (s *shared) clock(at int64) string {
	var begin int64
	for _, p := range s.run.Phases {
		if p.Start != 0 && (begin == 0 || p.Start < begin) {
			begin = p.Start
		}
	}
	if begin == 0 {
		return fmt.Sprintf("%.3f s (Unix time)", float64(at)/1e9)
	}
	return fmt.Sprintf("%.3f s", float64(at-begin)/1e9)
}

// maxListed bounds the reasons in one sentence.
const maxListed = 5

// list joins reasons to one sentence.
func list(parts []string) string { return strings.Join(abridged(parts, maxListed), "; ") }

// maxMissing bounds Verdict.Missing: a dead node leaves hundreds of replicas unread.
const maxMissing = 16

// abridged keeps the first parts, and counts the others.
func abridged(parts []string, most int) []string {
	if len(parts) <= most {
		return parts
	}
	return append(parts[:most:most], fmt.Sprintf("and %d more", len(parts)-most))
}

func eventLine(e *history.Event) string { return string(history.AppendEvent(nil, e)) }

func opLine(op *history.Operation) string { return index.OperationLine(op) }

// node is a node's name in sentences.
func node(id int32) string {
	if id < 0 {
		return "no node"
	}
	return fmt.Sprintf("n%d", id)
}

func nodes(ids []int32) string {
	var names []string
	for _, id := range ids {
		names = append(names, node(id))
	}
	if len(names) == 0 {
		return "nobody"
	}
	return strings.Join(names, ", ")
}

// plural is "1 record", "2 records".
func plural(n int64, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
