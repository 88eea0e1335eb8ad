package report

import (
	"cmp"
	"math"
	"slices"

	"soak/checkers"
	"soak/results/narrate"
)

// near is how close in time violations of one failure must lie to be told as one cause.
const near = int64(10e9)

// cause is violations that belong together, by time and partition. One is told, the others counted.
type cause struct {
	failure  *checkers.Failure
	from, to int64 // of those that have a time before the final read
	keys     map[string]bool
	list     []finding
}

// finding is a violation with the checker that found it.
type finding struct {
	Checker string
	V       *checkers.Violation
}

// causes groups violations: one kind of failure gives hundreds, seen by several checkers. They come
// in the order of the verdicts, and within a verdict by time; what has no time, or was only seen in
// the final read, goes to the cause that is about the same partition.
func (c *collected) causes() []*cause {
	drain := int64(math.MaxInt64)
	for _, p := range c.Run.Phases {
		if p.Name == "drain" && p.Start != 0 {
			drain = p.Start
		}
	}
	var out []*cause
	var failures []checkers.Failure
	if c.Report != nil {
		failures = c.Report.Failures()
	}
	for _, v := range c.verdicts() {
		var list []*checkers.Violation
		for i := range v.Violations {
			if x := &v.Violations[i]; x.Facts.Sequence == nil { // the search has its own section
				list = append(list, x)
			}
		}
		slices.SortStableFunc(list, narrate.ByTime)
		for _, x := range list {
			var failure *checkers.Failure
			if at := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.Has(v.Checker, x) }); at >= 0 {
				failure = &failures[at]
			}
			key, late := violationKey(x), x.Time == 0 || x.Time >= drain
			i := slices.IndexFunc(out, func(k *cause) bool {
				return k.failure == failure && (late && k.keys[key] || !late && k.from != 0 && x.Time >= k.from-near && x.Time <= k.to+near)
			})
			if i < 0 {
				i = len(out)
				out = append(out, &cause{failure: failure, keys: map[string]bool{}})
			}
			k := out[i]
			k.list = append(k.list, finding{v.Checker, x})
			k.keys[key] = true
			if !late {
				k.from, k.to = min(cmp.Or(k.from, x.Time), x.Time), max(k.to, x.Time)
			}
		}
	}
	return out
}

// violationKey is the partition or topic that a violation is about, by its facts or evidence.
func violationKey(v *checkers.Violation) string {
	if subject := v.Facts.Subject(); subject != "" {
		return subject
	}
	for _, line := range v.Evidence {
		if key := keyOfEvidence(line); key != "" {
			return key
		}
	}
	return ""
}

func keyOfEvidence(line string) string {
	switch e, op := evidence(line); {
	case e != nil:
		return keyOfEvent(e)
	case op != nil:
		return keyOf(op)
	}
	return ""
}

// finds reports whether a checker found one of them.
func (k *cause) finds(checker string) bool {
	return slices.ContainsFunc(k.list, func(m finding) bool { return m.Checker == checker })
}

// kin is what else belongs to a story's cause.
type kin struct {
	Kinds   []kinds
	Count   int
	AtLeast bool // the verdict counted more than it keeps
}

// kinds is so many violations of one checker and kind.
type kinds struct {
	finding     // the first
	Count       int
	First, Last int64
}

func (s *story) Kin() kin {
	var out kin
	for _, m := range s.cause.list {
		if m.V == s.V {
			continue
		}
		out.Count++
		i := slices.IndexFunc(out.Kinds, func(k kinds) bool { return k.Checker == m.Checker && k.V.Kind == m.V.Kind })
		if i < 0 {
			i = len(out.Kinds)
			out.Kinds = append(out.Kinds, kinds{finding: m})
		}
		k := &out.Kinds[i]
		k.Count++
		if m.V.Time != 0 {
			k.First, k.Last = min(cmp.Or(k.First, m.V.Time), m.V.Time), max(k.Last, m.V.Time)
		}
	}
	out.AtLeast = slices.ContainsFunc(s.c.verdicts(), func(v *checkers.Verdict) bool { return v.Unkept() > 0 && s.cause.finds(v.Checker) })
	return out
}

// others are the violations that are in no story, nor in the table of its cause.
type others struct {
	List []finding
	Left int
}

// maxOthers bounds their list; verdict.json has all that were kept.
const maxOthers = 150

func (c *collected) Others() others {
	var out others
	most := c.room(maxOthers, 30)
	told := map[*checkers.Violation]bool{}
	for _, s := range c.Stories() {
		for _, m := range s.cause.list {
			told[m.V] = true
		}
	}
	for _, v := range c.verdicts() {
		shown := 0
		for i := range v.Violations {
			switch x := &v.Violations[i]; {
			case told[x]:
			case len(out.List) >= most || shown >= most/3:
				out.Left++
			default:
				shown++
				out.List = append(out.List, finding{v.Checker, x})
			}
		}
		out.Left += int(v.Unkept())
	}
	return out
}
