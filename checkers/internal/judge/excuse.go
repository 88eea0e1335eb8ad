package judge

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"soak/internal/text/english"
)

// Detect first, excuse afterwards. A checker reports every anomaly that it finds:
//
//	c.Violate(v)                                    // only its kind and place are known
//	c.Suspect(Anomaly{Violation: v, During: w})     // a missed bound: w is the time that was lost
//	c.Suspect(Anomaly{Violation: v, Written: at})   // it rests on records that were sent then
//	c.Suspect(Anomaly{Violation: v}.Plead(g))       // the checker has grounds of its own
//
// The table in excuse_table.go then rules by the anomaly's kind and the excuses that cover it.
// excuse_ends.go says when each of these is over. What the table does not list is a violation.
// Verdict() stores all else in Verdict.Excused, names it in the reason, and is Inconclusive if a
// ruling says so. No checker decides that by itself.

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
	// Codes counts the anomalies by the error code of their response, as far as they have one.
	Codes map[string]int64 `json:"codes,omitempty"`
}

var nameOfCode = regexp.MustCompile(`^[A-Z_]+$`)

// AddCodes adds to the counts of error codes. It makes a new map, which copies of x do not share.
func (x *Excused) AddCodes(more map[string]int64) {
	if len(more) == 0 {
		return
	}
	sums := maps.Clone(more)
	for code, count := range x.Codes {
		sums[code] += count
	}
	x.Codes = sums
}

// Anomaly is a violation, unless an excuse covers it.
type Anomaly struct {
	Violation
	// During is the time in which the cluster was too slow, or went wrong. Without it, no stall and
	// no starvation covers the anomaly. With it, no later loss of a log does.
	During Window
	// Written is when the oldest record or state that it rests on was sent, by the runner's clock.
	// Without it, no loss of a partition's log covers the anomaly.
	Written int64
	// Count is how many anomalies it stands for if it is excused; 0 means 1.
	Count int64
	Pleas []Grounds
	// Pace is that of the work that was held up, if the checker knows it.
	Pace *Pace

	checker *Entry // set when it is reported
}

// Unexcused reports whether an anomaly would be a violation, without reporting it.
func (l *Base) Unexcused(a Anomaly) bool {
	a.checker = l.entry
	return l.stands(a)
}

func (s *Shared) stands(a Anomaly) bool {
	_, _, excused := s.rule(&a)
	return !excused
}

func (a *Anomaly) overBefore(at int64) bool { return a.During.To != 0 && a.During.To < at }

// Plead adds grounds that only the checker can know. They count if the table lists their excuse
// for the anomaly's kind.
func (a Anomaly) Plead(g ...Grounds) Anomaly {
	a.Pleas = slices.Concat(a.Pleas, g)
	return a
}

// Grounds are the evidence that an excuse covers a place for a time. An end of 0 is the run's.
type Grounds struct {
	Excuse Excuse
	Place  string
	Window
	Why string
}

// rule asks the table. A ruling that tolerates wins, since a correct cluster does that on any
// machine. It must not be called before all records are fed.
func (s *Shared) rule(a *Anomaly) (g Grounds, r Ruling, excused bool) {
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

func (s *Shared) covers(e *excuseEntry, a *Anomaly) (Grounds, bool) {
	if i := slices.IndexFunc(a.Pleas, func(g Grounds) bool { return g.Excuse == e.Excuse && s.pleaStands(g, a) }); i >= 0 {
		return a.Pleas[i], true
	}
	if e.find == nil {
		return Grounds{}, false
	}
	g, found := e.find(s, a)
	g.Excuse = e.Excuse
	return g, found
}

// MaxWaiting bounds the anomalies that wait for the end of the history.
const MaxWaiting = 10 * MaxViolations

// rulings are a checker's anomalies that are no violations, or not yet.
type rulings struct {
	fed     bool      // all records are fed, so all excuses are known
	waiting []Anomaly // found before that
	dropped int64     // beyond MaxWaiting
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

// Suspect reports an anomaly.
func (l *Base) Suspect(a Anomaly) {
	if g, is := l.inShutdown(&a); is {
		a = a.Plead(g)
	}
	a.checker = l.entry
	if !l.rulings.fed && slices.ContainsFunc(rowsByKind()[a.Kind], l.mayBeFound) {
		if len(l.rulings.waiting) == MaxWaiting {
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

// mayBeFound reports whether later records may give grounds for an excuse. Crashes must not wait
// for a limit that no node has reported: --fail-fast ends a run at them.
func (s *Shared) mayBeFound(r excuseRow) bool {
	return r.excuse.find != nil && (r.excuse.Excuse != ExcuseLimit || len(s.limits.lines) > 0)
}

// ExcusedAgain counts an anomaly without a sentence, if it is excused as an earlier one was. The
// caller need not word it then: a lost log leaves millions.
func (l *Base) ExcusedAgain(a Anomaly) bool {
	if l.rulings.sums == nil {
		return false
	}
	a.checker, a.Time = l.entry, Never
	g, ruling, excused := l.rule(&a)
	if excused = excused && l.rulings.sums[excusedKey{a.Kind, g.Excuse, g.Place}] != nil; excused {
		l.excuse(&a, g, ruling)
	}
	return excused
}

// Settle rules on the anomalies that waited. It is called after the last record.
func (l *Base) Settle() {
	waiting := l.rulings.waiting
	l.rulings.fed, l.rulings.waiting = true, nil
	for _, a := range waiting {
		l.Suspect(a)
	}
}

func (l *Base) excuse(a *Anomaly, g Grounds, ruling Ruling) {
	if l.rulings.sums == nil {
		l.rulings.sums = map[excusedKey]*excusedSum{}
	}
	w := l.inRun(g.Window)
	key := excusedKey{a.Kind, g.Excuse, g.Place}
	sum := l.rulings.sums[key]
	if sum == nil {
		sum = &excusedSum{Excused{Kind: a.Kind, Excuse: g.Excuse, Ruling: ruling, Place: g.Place, From: w.From, To: w.To}, Never}
		l.rulings.sums[key] = sum
	}
	sum.Count, sum.From, sum.To = sum.Count+max(1, a.Count), min(sum.From, w.From), max(sum.To, w.To)
	if _, code, hasCode := strings.Cut(a.Facts.Symptom, " "); hasCode && nameOfCode.MatchString(code) {
		sum.AddCodes(map[string]int64{code: max(1, a.Count)})
	}
	// Some checkers walk maps. The same folder must still give the same bytes.
	if cmp.Or(cmp.Compare(a.Time, sum.first), cmp.Compare(a.Sentence, sum.Example)) < 0 {
		sum.first, sum.Example, sum.Why = a.Time, a.Sentence, g.Why
	}
}

// inRun gives a window without a beginning or an end those of the run.
func (s *Shared) inRun(w Window) Window {
	end := max(s.LastEvent(), s.LastAnswer())
	for _, p := range s.Run.Phases {
		end = max(end, p.End)
	}
	if w.To == 0 || w.To == Never {
		w.To = end
	}
	if w.From == 0 && len(s.Run.Phases) > 0 {
		w.From = min(s.Run.Phases[0].Start, w.To)
	}
	return w
}

// MaxPlaces bounds the places that a verdict lists for one kind and excuse.
const MaxPlaces = 16

// all lists the sums, the earliest first. Places beyond MaxPlaces share an entry.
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
		if places[of]++; places[of] <= MaxPlaces {
			others[of], out = len(out), append(out, sum.Excused)
			continue
		}
		x := &out[others[of]]
		x.Place = fmt.Sprintf("%d other places", places[of]-MaxPlaces+1)
		x.Count, x.From, x.To = x.Count+sum.Count, min(x.From, sum.From), max(x.To, sum.To)
		x.AddCodes(sum.Codes)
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
		out = append(out, fmt.Sprintf("%d more suspicious cases were found than can be judged", r.dropped))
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
	return "; excused: " + strings.Join(english.Abridge(parts, 3), ", ")
}

// ExcusedWords ends the sentence of a run, which is all that some readers see: "; excused: 19 by
// unsynced-loss, 2 by stall".
func ExcusedWords(verdicts []Verdict) string {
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
