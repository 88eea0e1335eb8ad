package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results/known"
	"soak/results/listing"
)

// SeedTally sums up what the runs of any campaign have shown, simulated or on a server.
type SeedTally struct {
	Known         Known
	Seeds, Failed int                     // done; those with a failure that is not accepted
	Runs          map[listing.Verdict]int // with repeats
	Faults        int                     // confirmed

	verdicts map[uint64]listing.Verdict // by seed: that of its most telling run
	caveats  map[uint64]Caveats         // of that run, if it has any
	accepted map[uint64]bool            // seeds with an accepted failure
	// undecided has, by seed, the possible harm that no run of that seed has decided since.
	undecided map[uint64]string
	rows      map[rowKey]*Row
	reasons   map[Gap]*Shortfall // by the gap without its numbers
}

// NewSeedTally returns an empty tally, which judges its runs against the known failures k.
func NewSeedTally(k Known) SeedTally {
	return SeedTally{
		Known: k, Runs: map[listing.Verdict]int{}, verdicts: map[uint64]listing.Verdict{}, caveats: map[uint64]Caveats{},
		accepted: map[uint64]bool{}, undecided: map[uint64]string{}, rows: map[rowKey]*Row{}, reasons: map[Gap]*Shortfall{},
	}
}

// Example is the run that a summary names for a failure or a gap.
type Example struct {
	Seed   uint64
	Folder string // its name; "" if it is not kept
	Faults int    // confirmed

	// Only of a simulated run.
	Simulated bool
	Hash      uint64 // 0 if the run ended at its first violation
	Virtual   time.Duration
}

// Row is the seeds that have a failure of one name. It is only for display.
type Row struct {
	Finding // as the example has shown it
	Example // the shortest simulated run, or the first run on a server
	known.Decision
	Seeds  []uint64       // sorted
	Places map[string]int // seeds by the fault or phase in which they failed
	Also   map[string]int // seeds by the other checkers that found a part of it

	worst failure.Rank
}

// rowKey keeps the runs in which a failure is accepted apart from those in which it is not.
type rowKey struct {
	failure.Name
	isAccepted bool
}

// Shortfall is the runs that lack a verdict for the same reason, numbers aside.
type Shortfall struct {
	Gap // as the example has it
	Example
	Runs int
}

// mostTelling orders the verdicts of one seed's runs.
var mostTelling = []listing.Verdict{listing.Violated, listing.Holds, listing.Inconclusive, listing.HarnessFailed, ""}

// AddRun judges a run, and counts its verdict, its findings and its reason for lacking a verdict.
// A seed with several runs keeps the most telling verdict: violated, then holds, then the others.
func (t *SeedTally) AddRun(run Example, o *Observed) {
	judged := t.Known.Judge(o)
	t.Runs[judged.Verdict]++
	t.Faults += run.Faults
	tellsMore := slices.Index(mostTelling, judged.Verdict) < slices.Index(mostTelling, t.verdicts[run.Seed])
	if tellsMore {
		t.setVerdict(run.Seed, judged.Verdict, o.Caveats)
	}
	for i, decision := range judged.Decisions {
		t.addFinding(run, &o.Findings[i], decision)
	}
	if judged.Verdict == listing.Inconclusive || judged.Verdict == listing.HarnessFailed {
		t.addReason(run, judged.Gap)
	}
	switch {
	case judged.Verdict == listing.Holds, judged.Verdict == listing.Violated:
		delete(t.undecided, run.Seed)
	case judged.Undecided != "":
		t.undecided[run.Seed] = judged.Undecided
	}
}

// UndecidedSeeds lists the seeds that saw possible harm, and have had no verdict since.
func (t *SeedTally) UndecidedSeeds() []uint64 { return slices.Sorted(maps.Keys(t.undecided)) }

// Undecided says which possible harm keeps the campaign from holding; "" if none does.
func (t *SeedTally) Undecided() string {
	seeds := t.UndecidedSeeds()
	if len(seeds) == 0 {
		return ""
	}
	return fmt.Sprintf("%s left possible harm undecided, first seed %d: %s", english.Count(len(seeds), "seed"), seeds[0], t.undecided[seeds[0]])
}

// ExcusedCases says what was excused in the seeds.
func (t *SeedTally) ExcusedCases() (cases []string) {
	for _, c := range t.caveats {
		cases = append(cases, c.Cases...)
	}
	return cases
}

// setVerdict replaces a seed's verdict and caveats, and updates the counts of seeds. AddRun never
// replaces Violated, so a failed seed is counted once.
func (t *SeedTally) setVerdict(seed uint64, verdict listing.Verdict, c Caveats) {
	t.verdicts[seed] = verdict
	t.Seeds = len(t.verdicts)
	if verdict == listing.Violated {
		t.Failed++
	}
	delete(t.caveats, seed)
	if c.LeftOut || len(c.Excused) > 0 {
		t.caveats[seed] = c
	}
}

// HeldByAcceptance counts the seeds that pass only because their failures are accepted.
func (t *SeedTally) HeldByAcceptance() (count int) {
	for seed := range t.accepted {
		if t.verdicts[seed] == listing.Holds {
			count++
		}
	}
	return count
}

// VerdictOf returns the verdict of a seed, or "" if the seed has had no run.
func (t *SeedTally) VerdictOf(seed uint64) listing.Verdict { return t.verdicts[seed] }

// addFinding counts a run's finding in the summary's row for that failure. The row's example is
// its first run, until a shorter simulated run comes, which is easier to debug.
func (t *SeedTally) addFinding(run Example, f *Finding, decision known.Decision) {
	isAccepted := decision.By != "" // By names the entry of the known failures that accepts it
	if isAccepted {
		t.accepted[run.Seed] = true
	}
	key := rowKey{f.Name, isAccepted}
	row := t.rows[key]
	if row == nil {
		row = &Row{Places: map[string]int{}, Also: map[string]int{}}
		t.rows[key] = row
	}
	isFirstRun := len(row.Seeds) == 0
	runLength, exampleLength := run.lengthKey(f), row.Example.lengthKey(&row.Finding)
	isShorter := run.Simulated && slices.Compare(runLength, exampleLength) < 0
	if isFirstRun || isShorter {
		row.Finding, row.Example, row.Decision = *f, run, decision
	}
	row.worst = max(row.worst, f.Rank)
	row.addSeed(run.Seed, f)
}

// addSeed lists a seed in the row, and counts the place and the other checkers of its finding. A
// seed that is listed already is not counted again.
func (row *Row) addSeed(seed uint64, f *Finding) {
	at, isListed := slices.BinarySearch(row.Seeds, seed)
	if isListed {
		return
	}
	row.Seeds = slices.Insert(row.Seeds, at, seed)
	row.Places[f.Place]++
	for _, checker := range f.Also {
		row.Also[checker]++
	}
}

// lengthKey is a key for slices.Compare that puts the shorter of two simulated runs first: the one
// with fewer faults, then the one that shows its finding f earlier, then the lower seed.
func (e Example) lengthKey(f *Finding) []uint64 {
	untilFailure := cmp.Or(f.At, int64(e.Virtual)) // the whole run, if the finding has no time
	return []uint64{uint64(e.Faults), uint64(untilFailure), e.Seed}
}

// Rows lists the failures: the worst first, then the most frequent, and the accepted ones last.
func (t *SeedTally) Rows() []*Row {
	acceptedLast := func(r *Row) int {
		if r.Decision.By != "" { // an entry of the known failures accepts it
			return 1
		}
		return 0
	}
	return slices.SortedFunc(maps.Values(t.rows), func(a, b *Row) int {
		return cmp.Or(
			cmp.Compare(acceptedLast(a), acceptedLast(b)),
			cmp.Compare(b.worst, a.worst),
			cmp.Compare(len(b.Seeds), len(a.Seeds)),
			cmp.Compare(a.Words(), b.Words()), // names only make the order stable
			cmp.Compare(a.KnownBug, b.KnownBug),
		)
	})
}

var numbers = regexp.MustCompile(`[0-9][0-9.,]*`)

// withoutNumbers replaces each number by N, so that gaps which differ only in counts are equal.
func (g Gap) withoutNumbers() Gap { return Gap{g.Checker, numbers.ReplaceAllString(g.What, "N")} }

// addReason counts a run that lacks a verdict, under its gap. The example of that gap is the run
// with the lowest seed, but an example whose folder is kept stays, as the user can inspect it.
func (t *SeedTally) addReason(run Example, gap Gap) {
	key := gap.withoutNumbers()
	reason := t.reasons[key]
	if reason == nil {
		reason = &Shortfall{Gap: gap, Example: run}
		t.reasons[key] = reason
	}
	hasKeptFolder := reason.Example.Folder != ""
	if !hasKeptFolder && run.Seed < reason.Example.Seed {
		reason.Gap, reason.Example = gap, run
	}
	reason.Runs++
}

// HasReason reports whether an earlier run has lacked its verdict for this reason.
func (t *SeedTally) HasReason(gap Gap) bool { return t.reasons[gap.withoutNumbers()] != nil }

// Reasons lists why runs have lacked a verdict, with the most frequent reason first.
func (t *SeedTally) Reasons() []*Shortfall {
	return slices.SortedFunc(maps.Values(t.reasons), func(a, b *Shortfall) int {
		return cmp.Or(b.Runs-a.Runs, cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.What, b.What))
	})
}

// Decide gives the campaign its verdict, from the failures of its runs. gaps are what it lacks as
// a whole, and outsideRuns are the findings that belong to no seed, such as an unsafe setting.
func (t *SeedTally) Decide(gaps []failure.Gap, outsideRuns ...listing.Standing) listing.Verdict {
	standings := slices.Clone(outsideRuns)
	for _, row := range t.rows {
		standings = append(standings, listing.Standing{Accepted: row.Decision.By})
	}
	if t.Runs[listing.HarnessFailed] > 0 {
		gaps = append(gaps, failure.Gap{What: "Soak has failed in a run", OfHarness: true})
	}
	if what := t.Undecided(); what != "" {
		gaps = append(gaps, failure.Gap{What: what})
	}
	return listing.Decide(standings, gaps)
}

// TooFewJudged returns a gap if more than half of the seeds lack a verdict, and nil otherwise.
func (t *SeedTally) TooFewJudged() []failure.Gap {
	return listing.TooFewJudged("seeds", t.Seeds-t.Outcomes().Inconclusive, t.Seeds)
}

// Outcomes count the seeds of a campaign. Each seed is in one of the first three.
type Outcomes struct {
	Holds        int `json:"holds"`
	Violated     int `json:"violated"`
	Inconclusive int `json:"inconclusive"`

	Accepted int                     `json:"accepted,omitempty"` // seeds that had a failure accepted
	LeftOut  int                     `json:"left_out"`
	Excused  int                     `json:"excused"` // seeds that had an anomaly excused
	ByExcuse map[checkers.Excuse]int `json:"by_excuse,omitempty"`
}

// Outcomes counts the seeds so far by their verdict, and by their caveats.
func (t *SeedTally) Outcomes() Outcomes {
	o := Outcomes{Violated: t.Failed, Accepted: len(t.accepted), ByExcuse: map[checkers.Excuse]int{}}
	for _, verdict := range t.verdicts {
		if verdict == listing.Holds {
			o.Holds++
		}
	}
	o.Inconclusive = t.Seeds - o.Holds - o.Violated
	for _, c := range t.caveats {
		if c.LeftOut {
			o.LeftOut++
		}
		if len(c.Excused) > 0 {
			o.Excused++
		}
		for _, excuse := range c.Excused {
			o.ByExcuse[excuse]++
		}
	}
	return o
}
