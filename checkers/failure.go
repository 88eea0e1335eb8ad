package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history/failure"
)

// Harm ranks failures by what they do to a cluster's users.
type Harm int

// Harms, from the least.
const (
	HarmOutage    Harm = iota + 1 // something is slow, or does not serve
	HarmProtocol                  // a wrong response, or a broken invariant
	HarmCrash                     // a node ends
	HarmWrongData                 // duplicates, a wrong order, or what nobody may see
	HarmLoss                      // something acknowledged is gone
)

var harmNames = []string{"", "outage", "protocol", "crash", "wrong-data", "loss"}

// String is the harm as JSON has it.
func (h Harm) String() string { return harmNames[max(0, min(h, HarmLoss))] }

// MarshalText implements encoding.TextMarshaler.
func (h Harm) MarshalText() ([]byte, error) { return []byte(h.String()), nil }

// UnmarshalText reads the harm of a newer version as none.
func (h *Harm) UnmarshalText(text []byte) error {
	*h = Harm(max(0, slices.Index(harmNames, string(text))))
	return nil
}

// Sighting is a violation with the checker that found it.
type Sighting struct {
	Checker string
	*Violation
}

// Signature of the violation.
func (s Sighting) Signature() Signature {
	return Signature{s.Checker, s.Kind, cmp.Or(s.Place, unplaced)}
}

// Harm of the violation itself, whatever follows from it.
func (s Sighting) Harm() Harm {
	return defectOf(partKey{s.Checker, s.Kind, s.Facts.Symptom}).Harm
}

// Failure is a root violation with its consequences. Runs with the same defect have the same ID,
// whatever faults they had.
type Failure struct {
	ID          string // "records-lost", "fatal-error:UNKNOWN_SERVER_ERROR"; of a Rule, "checker/kind"
	Harm        Harm
	Rank        failure.Rank // orders every list of failures
	Root, Worst Sighting     // the earliest of the root's kinds, and the earliest of the most harmful
	Checkers    []string     // that found a part of it, the most harmful first
	Violations  int64
	Lost        int64 // acknowledged records
	// Losses are Lost, and all else that is gone: transactions, offsets, an application's records.
	Losses int64
	// Kinds are those of its own violations, as "checker/kind", and OwnRank is the worst of these.
	// Consequences are the kinds of all others. Each has ":symptom" if that tells failures apart.
	Kinds, Consequences []string
	OwnRank             failure.Rank
	// Unsure says that it has violations which the verdict did not keep, and which may have other
	// symptoms.
	Unsure bool
	// Broad is all violations whose kinds could belong together, whatever their objects and times.
	// It is nil if that is this failure. Earlier releases reported it, so files may have its ID.
	Broad *Failure

	parts []partKey
	depth int // of its root
	// formerIDs are the names that earlier releases gave its root.
	formerIDs []string
	// spoiled is the first UNKNOWN_SERVER_ERROR that the exception at its root has caused, if any.
	spoiled Sighting
}

// Aliases are the other IDs that users' files may have for the failure: those of earlier releases,
// and those that the other symptoms of a search's finding would have alone.
func (f *Failure) Aliases() []string {
	if f.Root.Violation == nil || f.Root.Facts.Sequence == nil {
		return f.formerIDs
	}
	return f.Root.Facts.Sequence.Aliases
}

// Has reports whether a violation of the report belongs to the failure.
func (f *Failure) Has(checker string, v *Violation) bool {
	return slices.Contains(f.parts, partKey{checker, v.Kind, v.Facts.Symptom})
}

type partKey struct{ checker, kind, symptom string }

// part is the violations of one kind and symptom.
type part struct {
	partKey
	defect
	id          string
	first       *Violation
	kept        []*Violation
	count, lost int64
	records     int64 // beyond the first of each violation
	overwritten int64 // acknowledged records whose offsets were acknowledged again
	exception   *part // the logged bug that has spoiled these responses
	unsure      bool
	rounds      []int // of a night, in which it showed
}

func (p *part) began() int64 { return cmp.Or(p.first.Time, math.MaxInt64) }

// defectOf knows the kinds of the shipped checkers. A Rule's kind explains nothing, and nothing
// explains it.
func defectOf(key partKey) defect {
	d, known := defectOfKind(key.kind, key.symptom)
	if !known || !slices.ContainsFunc(shipped, func(e *judge.Entry) bool { return e.ID == key.checker }) {
		return unknownDefect(key.checker + "/" + key.kind)
	}
	return d
}

func (r *Report) parts() (all []*part) {
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		from, kept := len(all), map[string]int64{}
		for k := range v.Violations {
			x := &v.Violations[k]
			key := partKey{v.Checker, x.Kind, x.Facts.Symptom}
			at := slices.IndexFunc(all[from:], func(p *part) bool { return p.partKey == key })
			if at < 0 {
				at, all = len(all)-from, append(all, newPart(key, x))
			}
			p := all[from+at]
			p.kept = append(p.kept, x)
			p.records += max(0, x.Facts.Records-1)
			if x.Facts.Overwritten {
				p.overwritten += x.Facts.Records
			}
			if x.Facts.Round > 0 {
				p.rounds = append(p.rounds, x.Facts.Round)
			}
			if p.count, kept[x.Kind] = p.count+1, kept[x.Kind]+1; x.Time != 0 && x.Time < p.began() {
				p.first = x
			}
		}
		all = append(all, addUnkept(v, all[from:], kept)...)
		if at := slices.IndexFunc(all[from:], func(p *part) bool { return strings.HasPrefix(p.kind, "lost-") }); at >= 0 {
			all[from+at].lost = v.Totals.Lost.Records
		}
	}
	return all
}

func newPart(key partKey, first *Violation) *part {
	p := &part{partKey: key, defect: defectOf(key), first: first}
	if p.id = p.Name; key.symptom != "" && p.Symptoms != anySymptom {
		symptom := key.symptom
		if _, code, isError := strings.Cut(symptom, " "); isError && key.checker == Responses {
			symptom = code // one wrong belief gives the same error to many requests
		}
		p.id += ":" + strings.ReplaceAll(symptom, " ", "-")
	}
	return p
}

// addUnkept counts the violations that a verdict has only in its totals. A kind that it has kept
// nothing of is a new part.
func addUnkept(v *Verdict, parts []*part, kept map[string]int64) (more []*part) {
	if len(parts) > 0 && len(v.Totals.Kinds) == 0 && v.Unkept() > 0 { // an older verdict has no totals
		parts[0].count, parts[0].unsure = parts[0].count+v.Unkept(), true
	}
	for _, kind := range slices.Sorted(maps.Keys(v.Totals.Kinds)) {
		n := v.Totals.Kinds[kind] - kept[kind]
		if n <= 0 || len(parts) == 0 {
			continue
		}
		var p *part
		if at := slices.IndexFunc(parts, func(p *part) bool { return p.kind == kind }); at >= 0 {
			p = parts[at]
		} else {
			sentence := fmt.Sprintf("%s of the kind %s, beyond those that the verdict keeps", judge.Plural(n, "violation"), kind)
			p = newPart(partKey{checker: v.Checker, kind: kind}, &Violation{Kind: kind, Sentence: sentence})
			more = append(more, p)
		}
		// A night keeps each symptom that its rounds have kept.
		allSymptoms := p.rounds != nil && v.Totals.Violations <= judge.MaxViolations
		p.count, p.unsure = p.count+n, p.Symptoms == eachSymptom && !allSymptoms
	}
	return more
}

// Failures groups the violations, the most harmful failure first: lost or wrong data, a stop,
// crashes, hangs, failing requests. A violation belongs to the first failure that can have caused
// it, and that has the same partition, group, producer or node. Any other is a root.
func (r *Report) Failures() []Failure {
	stop, parts := takeStop(r.parts())
	deadlocks, stop, parts := takeDeadlocks(stop, parts)
	linkExceptions(parts)
	slices.SortStableFunc(parts, func(a, b *part) int { return cmp.Or(cmp.Compare(a.Depth, b.Depth), cmp.Compare(a.began(), b.began())) })
	var out []Failure
	for _, deadlock := range deadlocks {
		out = append(out, r.failureOfDeadlock(deadlock))
	}
	if stop != nil {
		out = append(out, r.failureOfStop(stop))
	}
	mayFollow := func(p *part, causes []*part) bool {
		return slices.ContainsFunc(causes, p.follows) || slices.ContainsFunc(causes, p.sameOfAnyObject)
	}
	for _, joined := range group(parts, mayFollow) {
		broad := r.failureOf(slices.Clone(joined))
		groups := r.split(joined)
		for _, g := range groups {
			f := r.failureOf(g)
			if len(groups) > 1 || f.ID != broad.ID {
				f.Broad = &broad
			}
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(r.findingNumber(&a), r.findingNumber(&b)), cmp.Compare(a.depth, b.depth))
	})
	if !r.onlySearches() {
		slices.SortStableFunc(out, func(a, b Failure) int { return cmp.Or(cmp.Compare(b.Rank, a.Rank), cmp.Compare(b.Lost, a.Lost)) })
	}
	return out
}

// group gives each part to the group that has its name, or else to the first that explains it.
// A group begins with its root.
func group(parts []*part, explained func(p *part, causes []*part) bool) (groups [][]*part) {
	for _, p := range parts {
		at := slices.IndexFunc(groups, func(g []*part) bool { return slices.Contains(g, p.exception) })
		if at < 0 {
			at = slices.IndexFunc(groups, func(g []*part) bool { return slices.ContainsFunc(g, p.same) })
		}
		if at < 0 {
			at = slices.IndexFunc(groups, func(g []*part) bool { return explained(p, g) })
		}
		if at < 0 {
			at, groups = len(groups), append(groups, nil)
		}
		groups[at] = append(groups[at], p)
	}
	return groups
}

func (p *part) same(q *part) bool {
	return q.exception == nil && (p.id == q.id || (p.Name == q.Name && p.Symptoms == firstSymptom))
}

// sameOfAnyObject reports whether the parts are one defect if they have an object in common.
func (p *part) sameOfAnyObject(q *part) bool {
	return p.Name == q.Name && p.Symptoms == firstOfObject
}

// formerIDs are the names that the part had in earlier releases.
func (p *part) formerIDs() (ids []string) {
	for _, v := range p.kept {
		if v.Facts.FormerSymptom != "" || (p.kind == judge.KindExit && p.symptom != "") {
			ids = append(ids, newPart(partKey{p.checker, p.kind, v.Facts.FormerSymptom}, v).id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// lateCause is how much later than its effect a cause may show.
const lateCause = int64(30 * time.Second)

// follows asks for the order in time only of outages and crashes, which show when they happen.
// Wrong data is often seen much later than its effects, or has the time of its write. In a night, a
// cause must be in each round of its effect.
func (p *part) follows(q *part) bool {
	if slices.ContainsFunc(p.rounds, func(n int) bool { return !slices.Contains(q.rounds, n) }) {
		return false
	}
	timed := (p.Harm == HarmOutage || p.Harm == HarmCrash) && q.first.Time != 0
	return q.Causes(p.defect) && (!timed || q.began()-lateCause <= p.began())
}

func (r *Report) failureOf(parts []*part) Failure {
	root := parts[0]
	f := Failure{ID: root.id, Root: Sighting{root.checker, root.first}, depth: root.Depth, formerIDs: root.formerIDs()}
	order := func(p *part) int {
		return slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Checker == p.checker })
	}
	slices.SortStableFunc(parts, func(a, b *part) int {
		return cmp.Or(cmp.Compare(b.Harm, a.Harm), cmp.Compare(order(a), order(b)), cmp.Compare(a.began(), b.began()))
	})
	f.Harm, f.Worst = parts[0].Harm, Sighting{parts[0].checker, parts[0].first}
	if root.id == parts[0].id {
		f.Root = f.Worst
	}
	var overwritten int64
	for _, p := range parts {
		overwritten += p.overwritten
		if p.exception == root && (f.spoiled.Violation == nil || (p.checker == Responses && f.spoiled.Checker != Responses)) {
			f.spoiled = Sighting{p.checker, p.first}
		}
		f.Violations, f.Lost, f.Unsure, f.parts = f.Violations+p.count, f.Lost+p.lost, f.Unsure || p.unsure, append(f.parts, p.partKey)
		if f.Losses += p.lost; p.Harm == HarmLoss && !strings.HasPrefix(p.kind, "lost-") {
			f.Losses += p.count + p.records
		}
		f.Rank = max(f.Rank, p.rank())
		f.addKind(p, root)
		if !slices.Contains(f.Checkers, p.checker) {
			f.Checkers = append(f.Checkers, p.checker)
		}
	}
	f.Lost = max(f.Lost, overwritten) // a final read that fails proves no loss, but these need none
	return f
}

// addKind lists the kind of one of the failure's parts, as its own or as a consequence.
func (f *Failure) addKind(p, root *part) {
	kind := p.checker + "/" + p.kind
	if p == root || p.same(root) || p.sameOfAnyObject(root) || p.exception == root {
		f.Kinds, f.OwnRank = union(f.Kinds, []string{kind}), max(f.OwnRank, p.rank())
		return
	}
	if _, symptom, hasSymptom := strings.Cut(p.id, ":"); hasSymptom && p.Symptoms == eachSymptom {
		kind += ":" + symptom
	}
	f.Consequences = union(f.Consequences, []string{kind})
}

// FailureNames are the identities that failures of the shipped checkers can have, without symptoms.
func FailureNames() (names []string) {
	names = []string{offsetGivenTwice}
	for _, e := range shipped {
		for kind := range e.Kinds {
			names = append(names, defectOf(partKey{checker: e.ID, kind: kind}).Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// KindsOf lists the kinds of violation of a shipped checker; nil for any other.
func KindsOf(checker string) []string {
	if i := slices.IndexFunc(shipped, func(e *judge.Entry) bool { return e.ID == checker }); i >= 0 {
		return slices.Sorted(maps.Keys(shipped[i].Kinds))
	}
	return nil
}
