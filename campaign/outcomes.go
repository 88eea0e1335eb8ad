package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"soak/checkers"
	"soak/results/narrate"
	"soak/results/words"
)

// Caveats are why a run proves less than its outcome says.
type Caveats struct {
	LeftOut bool              `json:"left_out,omitempty"` // it had only some faults of its scenario
	Excused []checkers.Excuse `json:"excused,omitempty"`  // those that covered an anomaly
}

func caveatsOf(r *checkers.Report) Caveats {
	return Caveats{LeftOut: r.LeftOut != "" && r.Outcome != checkers.Violated, Excused: narrate.Excuses(r)}
}

// Outcomes count the seeds of a campaign. Each seed is in one of the first three.
type Outcomes struct {
	Holds        int `json:"holds"`
	Violated     int `json:"violated"`
	Inconclusive int `json:"inconclusive"`

	LeftOut  int                     `json:"left_out"`
	Excused  int                     `json:"excused"` // seeds that had an anomaly excused
	ByExcuse map[checkers.Excuse]int `json:"by_excuse,omitempty"`
}

// Note counts a seed's caveats in.
func (o *Outcomes) Note(c Caveats) {
	if c.LeftOut {
		o.LeftOut++
	}
	if len(c.Excused) == 0 {
		return
	}
	if o.Excused++; o.ByExcuse == nil {
		o.ByExcuse = map[checkers.Excuse]int{}
	}
	for _, excuse := range c.Excused {
		o.ByExcuse[excuse]++
	}
}

// MostlyInconclusive reports whether too few seeds were judged for the campaign to pass. A random
// scenario is inconclusive now and then, but most must not be.
func (o Outcomes) MostlyInconclusive() bool { return o.Inconclusive > o.Holds+o.Violated }

// String is "48 hold, 0 violated, 52 inconclusive", with the caveats.
func (o Outcomes) String() string {
	hold := "hold"
	if o.Holds == 1 {
		hold = "holds"
	}
	n := func(seeds int) string { return words.Count(int64(seeds)) }
	text := fmt.Sprintf("%s %s, %s violated, %s inconclusive", n(o.Holds), hold, n(o.Violated), n(o.Inconclusive))
	if o.LeftOut > 0 {
		text += fmt.Sprintf("; %s left out faults of the scenario", n(o.LeftOut))
	}
	if o.Excused > 0 {
		text += fmt.Sprintf("; %s had anomalies excused", n(o.Excused))
	}
	return text
}

// Gap is the main reason why a run is inconclusive.
type Gap struct {
	Checker string `json:"checker"`
	What    string `json:"what"`
}

// gapLength keeps the answers of a pod within its log.
const gapLength = 200

func gapOf(r *checkers.Report) Gap {
	gaps := r.AllGaps()
	if r.Outcome != checkers.Inconclusive || len(gaps) == 0 {
		return Gap{}
	}
	gap := Gap{checkers.Coverage, words.Shorten(gaps[0].What, gapLength)}
	if by := gaps[0].Checkers; len(by) > 0 {
		gap.Checker = by[0]
	}
	return gap
}

// gap has a substitute for the answers of older journals, which name at most a checker.
func (a *Answer) gap() Gap {
	if a.Gap != (Gap{}) {
		return a.Gap
	}
	g := Gap{checkers.Coverage, cmp.Or(a.Error, "the journal does not say what is missing")}
	if len(a.Inconclusive) > 0 {
		g.Checker = a.Inconclusive[0]
	}
	return g
}

// sort is the same for gaps that differ only from their first number on, as "intervals 7 of 10"
// and "intervals 9 of 12" do.
func (g Gap) sort() Gap {
	if i := strings.IndexFunc(g.What, unicode.IsDigit); i >= 0 {
		g.What = g.What[:i]
	}
	return g
}

// Shortfall is the seeds that are inconclusive for one sort of gap.
type Shortfall struct {
	Gap          // of the lowest seed
	Seed  uint64 // that one
	Seeds int
}

func (a *Answer) inconclusive() bool { return len(a.Failures) == 0 && a.Outcome != "holds" }

func (t *Tally) explain(a *Answer) {
	gap := a.gap()
	r := t.reasons[gap.sort()]
	if r == nil {
		r = &Shortfall{Gap: gap, Seed: a.Seed}
		t.reasons[gap.sort()] = r
	}
	if r.Seeds++; a.Seed < r.Seed {
		r.Gap, r.Seed = gap, a.Seed
	}
}

// Shortfalls are those of the inconclusive seeds, the most frequent first.
func (t *Tally) Shortfalls() []*Shortfall {
	reasons := slices.DeleteFunc(slices.Collect(maps.Values(t.reasons)), func(r *Shortfall) bool { return r.Seeds == 0 })
	slices.SortFunc(reasons, func(a, b *Shortfall) int { return cmp.Or(cmp.Compare(b.Seeds, a.Seeds), cmp.Compare(a.Seed, b.Seed)) })
	return reasons
}

// Outcomes count the seeds so far. One that only coverage found wanting is inconclusive too.
func (t *Tally) Outcomes() Outcomes {
	o := t.caveats
	for _, r := range t.reasons {
		o.Inconclusive += r.Seeds
	}
	o.Violated, o.Holds = t.Failed, t.Seeds-t.Failed-o.Inconclusive
	return o
}
