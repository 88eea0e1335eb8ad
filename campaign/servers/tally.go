package servers

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"soak/campaign"
	"soak/history"
	"soak/internal/series"
)

// Group is the seeds whose runs have one failure, by its identity.
type Group struct {
	campaign.Failure        // as the first run showed it
	Seed             uint64 // of that run; the only seed that is repeated for this group
	Folder           string // of that run

	// Of that seed's runs: all, those that showed this failure, and those without a verdict.
	Runs, Shown, Unjudged int

	Seeds  []uint64       // all, in the order of their failures
	Places map[string]int // seeds by the fault or phase in which they failed
	Also   map[string]int // seeds by the other checkers that found a violation too
}

// Reason is the runs that have no verdict for the same reason, numbers aside.
type Reason struct {
	campaign.Gap // as the first run gave it
	Outcome      Outcome
	Seed         uint64 // of that run
	Folder       string
	Runs         int
}

// Tally sums up results.
type Tally struct {
	Release       string          // of the server; "": its log does not say
	Seeds, Failed int             // done; those with a violation in any of their runs
	Runs          map[Outcome]int // with repeats
	Took          time.Duration   // of all runs
	Faults        map[string]int  // confirmed, by kind
	LatePairs     map[string]int  // late messages, by their type and transition
	Groups        []*Group        // in the order in which they were found
	Reasons       []*Reason       // likewise

	Unsafe []history.UnsafeSetting // in the user's files

	ViolatedSurvey string // the folder of the first start, if that broke a guarantee without faults

	Swept *Swept // nil unless the campaign is a sweep that knows its points

	Extremes *SweptExtremes // nil unless the campaign is a sweep of extremes that knows its values

	bySeed map[uint64][]*Result
}

func newTally() *Tally {
	return &Tally{Runs: map[Outcome]int{}, Faults: map[string]int{}, LatePairs: map[string]int{}, bySeed: map[uint64][]*Result{}}
}

// Judged reports whether any run has a verdict. Without one, the campaign proves nothing.
func (t *Tally) Judged() bool { return t.Runs[Held]+t.Runs[Violated] > 0 }

// Outcomes count the seeds. Of a seed's runs, a violated one counts before one that held, and that
// before one without a verdict.
func (t *Tally) Outcomes() (o campaign.Outcomes) {
	for _, runs := range t.bySeed {
		with := func(outcome Outcome) int {
			return slices.IndexFunc(runs, func(r *Result) bool { return r.Outcome == outcome })
		}
		counted := runs[len(runs)-1]
		switch violated, held := with(Violated), with(Held); {
		case violated >= 0:
			o.Violated, counted = o.Violated+1, runs[violated]
		case held >= 0:
			o.Holds, counted = o.Holds+1, runs[held]
		default:
			o.Inconclusive++
		}
		o.Note(counted.Caveats)
	}
	return o
}

// AllRuns counts the runs, with repeats.
func (t *Tally) AllRuns() int { return sum(t.Runs) }

// AllFaults counts the confirmed faults.
func (t *Tally) AllFaults() int { return sum(t.Faults) }

func sum[K comparable](counts map[K]int) (all int) {
	for _, n := range counts {
		all += n
	}
	return all
}

// addInRange counts a result whose seed is in the range. Any run with a verdict may name the
// release; an upgrade that ended early has none, and names only its first release.
func (t *Tally) addInRange(r *Result, seeds series.SeedRange) {
	if r.judged() {
		t.Release = cmp.Or(t.Release, r.Release)
	}
	if seeds.Contains(r.Seed) {
		t.add(r)
	}
}

func (t *Tally) add(r *Result) {
	before := t.bySeed[r.Seed]
	if len(before) == 0 {
		t.Seeds++
	}
	t.bySeed[r.Seed] = append(before, r)
	t.Runs[r.Outcome]++
	t.Took += r.Took
	if len(r.Unsafe) > len(t.Unsafe) { // all runs have the same files, but an upgrade may find more
		t.Unsafe = r.Unsafe
	}
	if t.Extremes != nil {
		t.Extremes.add(r.Values)
	}
	for kind, n := range r.Faults {
		t.Faults[kind] += n
	}
	for _, pair := range r.LatePairs {
		t.LatePairs[pair]++
	}
	if r.Outcome == Violated && !slices.ContainsFunc(before, func(b *Result) bool { return b.Outcome == Violated }) {
		t.Failed++
	}
	if len(r.Failures) > 0 {
		t.group(r)
	}
	if !r.judged() {
		t.explain(r)
	}
	for _, g := range t.Groups {
		if g.Seed == r.Seed {
			g.count(t.bySeed[r.Seed])
		}
	}
}

// group counts a failed run under each of its failures.
func (t *Tally) group(r *Result) {
	roots, also := campaign.Identify(r.Failures)
	for i, root := range roots {
		at := slices.IndexFunc(t.Groups, func(g *Group) bool { return g.Identity == root.Identity })
		if at < 0 {
			at = len(t.Groups)
			t.Groups = append(t.Groups, &Group{Failure: root, Seed: r.Seed, Folder: r.Folder, Places: map[string]int{}, Also: map[string]int{}})
		}
		g := t.Groups[at]
		if slices.Contains(g.Seeds, r.Seed) {
			continue
		}
		g.Seeds = append(g.Seeds, r.Seed)
		g.Places[root.Place]++
		for _, checker := range also[i] {
			g.Also[checker]++
		}
	}
}

func (g *Group) count(runs []*Result) {
	g.Runs, g.Shown, g.Unjudged = len(runs), 0, 0
	for _, r := range runs {
		if r.has(g.Identity) {
			g.Shown++
		} else if !r.judged() {
			g.Unjudged++
		}
	}
}

func (t *Tally) explain(r *Result) {
	reason := t.reasonOf(r.Gap)
	if reason == nil {
		reason = &Reason{Gap: r.Gap, Outcome: r.Outcome, Seed: r.Seed, Folder: r.Folder}
		t.Reasons = append(t.Reasons, reason)
	}
	reason.Runs++
}

var numbers = regexp.MustCompile(`[0-9][0-9.,]*`)

func (t *Tally) reasonOf(gap campaign.Gap) *Reason {
	words := numbers.ReplaceAllString(gap.What, "N")
	for _, r := range t.Reasons {
		if r.Checker == gap.Checker && numbers.ReplaceAllString(r.What, "N") == words {
			return r
		}
	}
	return nil
}

// mostReasonsKept bounds the folders of runs without a verdict.
const mostReasonsKept = 12

// keeps reports whether a run's folder stays: each violated one, and the first of each reason.
func (t *Tally) keeps(r *Result) bool {
	return r.Outcome == Violated || !r.judged() && t.reasonOf(r.Gap) == nil && len(t.Reasons) < mostReasonsKept
}

// kept lists the folders of a seed that stay.
func (t *Tally) kept(seed uint64) (folders []string) {
	for _, r := range t.bySeed[seed] {
		if r.Folder != "" {
			folders = append(folders, r.Folder)
		}
	}
	return folders
}
