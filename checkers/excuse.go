package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Detect first, excuse afterwards. A checker reports every anomaly that it finds:
//
//	c.violate(v)                                    // only its kind and place are known
//	c.suspect(anomaly{Violation: v, during: w})     // a missed bound: w is the time that was lost
//	c.suspect(anomaly{Violation: v, written: at})   // it rests on records that were sent then
//	c.suspect(anomaly{Violation: v}.plead(g))       // the checker has grounds of its own
//
// The table in excuse_table.go then rules by the anomaly's kind and the excuses that cover it.
// What the table does not list is a violation. verdict() stores all else in Verdict.Excused, names
// it in the reason, and is Inconclusive if a ruling says so. No checker decides that by itself.

// Ruling is what an excuse makes of an anomaly that it covers.
type Ruling string

// The rulings.
const (
	// RulingTolerated: a correct cluster does that. The checker may hold.
	RulingTolerated Ruling = "tolerated"
	// RulingInconclusive: the run cannot tell whether the cluster is to blame.
	RulingInconclusive Ruling = "inconclusive"
)

// Excused sums up the anomalies of one kind that one excuse covered in one place.
type Excused struct {
	Kind    string `json:"kind"` // as in Violation
	Excuse  Excuse `json:"excuse"`
	Ruling  Ruling `json:"ruling"`
	Count   int64  `json:"count"`
	Place   string `json:"place"` // where the excuse applies: "orders-0", "the machine"
	From    int64  `json:"from"`  // Unix ns: when it begins to apply
	To      int64  `json:"to"`    // and when it ends
	Why     string `json:"why"`
	Example string `json:"example"` // the sentence of the first anomaly
}

// anomaly is a violation, unless an excuse covers it.
type anomaly struct {
	Violation
	// during is the time in which the cluster was too slow, or went wrong. Without it, no stall and
	// no starvation covers the anomaly. With it, no later loss of a log does.
	during window
	// written is when the oldest record or state that it rests on was sent, by the runner's clock.
	// Without it, no loss of a partition's log covers the anomaly.
	written int64
	// count is how many anomalies it stands for if it is excused; 0 means 1.
	count int64
	pleas []grounds

	checker string // set by suspect
}

// unexcused reports whether an anomaly would be a violation, without reporting it.
func (s *shared) unexcused(a anomaly) bool {
	_, _, excused := s.rule(&a)
	return !excused
}

func (a *anomaly) overBefore(at int64) bool { return a.during.to != 0 && a.during.to < at }

// plead adds grounds that only the checker can know. They count if the table lists their excuse
// for the anomaly's kind.
func (a anomaly) plead(g ...grounds) anomaly {
	a.pleas = slices.Concat(a.pleas, g)
	return a
}

// grounds are the evidence that an excuse covers a place for a time. An end of 0 is the run's.
type grounds struct {
	excuse Excuse
	place  string
	window
	why string
}

// rule asks the table. A ruling that tolerates wins, since a correct cluster does that on any
// machine. It must not be called before all records are fed.
func (s *shared) rule(a *anomaly) (g grounds, r Ruling, excused bool) {
	for _, row := range rowsByKind()[a.Kind] {
		if excused && row.ruling != RulingTolerated {
			continue
		}
		if found, covers := s.covers(row.excuse, a); covers {
			if g, r, excused = found, row.ruling, true; r == RulingTolerated {
				break
			}
		}
	}
	return g, r, excused
}

func (s *shared) covers(e *excuseEntry, a *anomaly) (grounds, bool) {
	if i := slices.IndexFunc(a.pleas, func(g grounds) bool { return g.excuse == e.Excuse }); i >= 0 {
		return a.pleas[i], true
	}
	if e.find == nil {
		return grounds{}, false
	}
	g, found := e.find(s, a)
	g.excuse = e.Excuse
	return g, found
}

// maxWaiting bounds the anomalies that wait for the end of the history.
const maxWaiting = 10 * maxViolations

// rulings are a checker's anomalies that are no violations, or not yet.
type rulings struct {
	fed     bool      // all records are fed, so all excuses are known
	waiting []anomaly // found before that
	dropped int64     // beyond maxWaiting
	sums    map[excusedKey]*excusedSum
}

type excusedKey struct {
	kind   string
	excuse Excuse
	place  string
}

type excusedSum struct {
	Excused
	first int64 // the time of the example
}

// suspect reports an anomaly.
func (l *violations) suspect(a anomaly) {
	a.checker = l.id
	if !l.rulings.fed && slices.ContainsFunc(rowsByKind()[a.Kind], func(r excuseRow) bool { return r.excuse.find != nil }) {
		if len(l.rulings.waiting) == maxWaiting {
			l.rulings.dropped++
			return
		}
		l.rulings.waiting = append(l.rulings.waiting, a)
		return
	}
	g, ruling, excused := l.rule(&a)
	if !excused {
		l.convict(a.Violation)
		return
	}
	l.excuse(&a, g, ruling)
}

// excusedAgain counts an anomaly without a sentence, if it is excused as an earlier one was. The
// caller need not word it then: a lost log leaves millions.
func (l *violations) excusedAgain(a anomaly) bool {
	if l.rulings.sums == nil {
		return false
	}
	a.checker, a.Time = l.id, never
	g, ruling, excused := l.rule(&a)
	if excused = excused && l.rulings.sums[excusedKey{a.Kind, g.excuse, g.place}] != nil; excused {
		l.excuse(&a, g, ruling)
	}
	return excused
}

// settle rules on the anomalies that waited. It is called after the last record.
func (l *violations) settle() {
	waiting := l.rulings.waiting
	l.rulings.fed, l.rulings.waiting = true, nil
	for _, a := range waiting {
		l.suspect(a)
	}
}

func (l *violations) excuse(a *anomaly, g grounds, ruling Ruling) {
	if l.rulings.sums == nil {
		l.rulings.sums = map[excusedKey]*excusedSum{}
	}
	w := l.inRun(g.window)
	key := excusedKey{a.Kind, g.excuse, g.place}
	sum := l.rulings.sums[key]
	if sum == nil {
		sum = &excusedSum{Excused{Kind: a.Kind, Excuse: g.excuse, Ruling: ruling, Place: g.place, From: w.from, To: w.to}, never}
		l.rulings.sums[key] = sum
	}
	sum.Count, sum.From, sum.To = sum.Count+max(1, a.count), min(sum.From, w.from), max(sum.To, w.to)
	// Some checkers walk maps. The same folder must still give the same bytes.
	if cmp.Or(cmp.Compare(a.Time, sum.first), cmp.Compare(a.Sentence, sum.Example)) < 0 {
		sum.first, sum.Example, sum.Why = a.Time, a.Sentence, g.why
	}
}

// inRun gives a window without a beginning or an end those of the run.
func (s *shared) inRun(w window) window {
	end := max(s.LastEvent(), s.LastAnswer())
	for _, p := range s.run.Phases {
		end = max(end, p.End)
	}
	if w.to == 0 || w.to == never {
		w.to = end
	}
	if w.from == 0 && len(s.run.Phases) > 0 {
		w.from = min(s.run.Phases[0].Start, w.to)
	}
	return w
}

// maxPlaces bounds the places that a verdict lists for one kind and excuse.
const maxPlaces = 16

// all lists the sums, the earliest first. Places beyond maxPlaces share an entry.
func (r *rulings) all() (out []Excused) {
	type cause struct {
		kind   string
		excuse Excuse
	}
	places, others := map[cause]int{}, map[cause]int{}
	for _, sum := range slices.SortedFunc(maps.Values(r.sums), func(a, b *excusedSum) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Excuse, b.Excuse), cmp.Compare(a.Place, b.Place))
	}) {
		of := cause{sum.Kind, sum.Excuse}
		if places[of]++; places[of] <= maxPlaces {
			others[of], out = len(out), append(out, sum.Excused)
			continue
		}
		x := &out[others[of]]
		x.Place = fmt.Sprintf("%d other places", places[of]-maxPlaces+1)
		x.Count, x.From, x.To = x.Count+sum.Count, min(x.From, sum.From), max(x.To, sum.To)
	}
	return out
}

// doubts are the reasons for which the rulings keep a checker from holding.
func (r *rulings) doubts(all []Excused) (out []string) {
	for _, x := range all {
		if x.Ruling != RulingInconclusive {
			continue
		}
		text := x.Example + "; " + x.Why
		if x.Count > 1 {
			text += fmt.Sprintf(" (and %d more)", x.Count-1)
		}
		out = append(out, text)
	}
	if r.dropped > 0 {
		out = append(out, fmt.Sprintf("%d more anomalies were found than can be judged", r.dropped))
	}
	return out
}

// toleratedWords ends the reason of a checker that holds: "; excused: 19 × duplicate in orders-0
// (unsynced-loss)".
func toleratedWords(all []Excused) string {
	var parts []string
	for _, x := range all {
		parts = append(parts, fmt.Sprintf("%d × %s in %s (%s)", x.Count, x.Kind, x.Place, x.Excuse))
	}
	if parts == nil {
		return ""
	}
	return "; excused: " + strings.Join(abridged(parts, 3), ", ")
}

// excusedWords ends the sentence of a run, which is all that some readers see: "; excused: 19 by
// unsynced-loss, 2 by stall".
func excusedWords(verdicts []Verdict) string {
	counts := map[Excuse]int64{}
	for i := range verdicts {
		for _, x := range verdicts[i].Excused {
			counts[x.Excuse] += x.Count
		}
	}
	var parts []string
	for _, e := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d by %s", counts[e], e))
	}
	if parts == nil {
		return ""
	}
	return "; excused: " + strings.Join(parts, ", ")
}
