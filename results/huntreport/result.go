package huntreport

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results"
	"soak/results/listing"
	"soak/results/track"
)

// Result is what one hunt has shown, with what is left of earlier ones.
type Result struct {
	Type     string          `json:"type"` // "hunt"
	Verdict  listing.Verdict `json:"verdict"`
	Sentence string          `json:"sentence"`

	Server  string          `json:"server"` // as in "Kafka 4.4.0"
	Subject results.Subject `json:"subject"`
	Version string          `json:"version,omitempty"`
	Build   string          `json:"build,omitempty"` // a digest of the server's files, settings and label
	Label   string          `json:"label,omitempty"`
	Started time.Time       `json:"started"`
	Seconds float64         `json:"seconds"`
	// Baseline names the build that each failure is compared with; "" if there is none.
	Baseline string `json:"baseline,omitempty"`
	// BusyPercent is how much of the machine's cores was in use; 0 if that is unknown.
	BusyPercent int `json:"busy_percent,omitempty"`

	// HasCoverage says that the folder coverage has a page of the executed code.
	HasCoverage bool `json:"has_coverage,omitempty"`

	Shard string `json:"shard,omitempty"`
	// Unfinished says why this is not the whole hunt; "" if it is.
	Unfinished string `json:"unfinished,omitempty"`
	// Idle says why the hunt could not use its time; "" if it could.
	Idle string `json:"idle,omitempty"`
	// Clients say which library has worked in which mode.
	Clients []history.ClientResult `json:"clients,omitempty"`
	// Forgotten are the findings that the user has removed from the folder's memory in this hunt.
	Forgotten      []string       `json:"forgotten,omitempty"` // their IDs
	ForgottenNames []failure.Name `json:"forgotten_names,omitempty"`

	Failures []Failure `json:"failures"` // in the order of Sections, and then by rank
	Parts    []Part    `json:"parts"`
	Earlier  []Past    `json:"earlier"` // the newest first
}

// Failure is one defect, and one row of every list. It has the name and the words of its first
// finding.
type Failure struct {
	Finding
	Rank    failure.Rank `json:"rank,omitempty"`     // the worst of its findings
	OwnRank failure.Rank `json:"own_rank,omitempty"` // of its first finding, if that is a lesser one
	Heading Section      `json:"section,omitempty"`  // under which it is listed
	Also    []Finding    `json:"also,omitempty"`     // the same defect under other names
	// MayFollow are rows that an older release has listed under this one. Convert takes them out.
	MayFollow []Failure `json:"may_follow,omitempty"`
}

// Finding is a failure under the name that one kind of run gives it, with its standing in the hunt.
type Finding struct {
	failure.Finding
	listing.Standing
	Harm checkers.Harm `json:"harm"` // follows from the rank

	Progress  string    `json:"progress,omitempty"` // of the repeats, if this hunt has not seen it
	Clean     int       `json:"clean,omitempty"`    // repeats that have missed it, while it is unsure
	Evidence  string    `json:"evidence,omitempty"` // the counts of both builds, beside a baseline
	Parts     []string  `json:"parts,omitempty"`    // that have found it
	Runs      int       `json:"runs,omitempty"`     // of this hunt that showed it
	FirstSeen time.Time `json:"first_seen,omitzero"`
	Reproduce string    `json:"reproduce,omitempty"`

	// Here and OnBaseline count the runs of both builds, beside a baseline.
	Here       RunCount `json:"here,omitzero"`
	OnBaseline RunCount `json:"on_baseline,omitzero"`
	// EndsRuns says that it has ended the runs of a part early, and the hunt needs that part.
	EndsRuns bool `json:"ends_runs,omitempty"`
}

// RunCount says how many runs of a build have shown a failure, of those that could tell.
type RunCount struct {
	Shown int `json:"shown"`
	Of    int `json:"of"`
}

// UnitOfRepeats is that of the parts which look for failures that were seen before.
const UnitOfRepeats = "failure"

// UnitOfReductions is that of the part which looks behind a failure that ends runs early.
const UnitOfReductions = "reduced run"

// NoTimeLeft begins the note of a part whose run did not fit. The length of that run follows.
const NoTimeLeft = "no time was left for it: a run needs about "

// Part is what one part of the hunt has done.
type Part struct {
	Name    string                  `json:"name"`
	Runs    map[listing.Verdict]int `json:"runs"`
	Cut     int                     `json:"cut,omitempty"` // further runs that the hunt's end interrupted
	Starved int                     `json:"starved,omitempty"`
	Seconds float64                 `json:"seconds"`
	// EndedEarly counts the violated runs with a gap, as when their failure has kept them from their
	// end.
	EndedEarly int `json:"ended_early,omitempty"`
	// WithOldGaps counts the runs whose only gaps are those that the baseline has too.
	// BrokenOnBoth describes these gaps.
	WithOldGaps  int      `json:"with_old_gaps,omitempty"`
	BrokenOnBoth []string `json:"broken_on_both,omitempty"`

	Unit  string   `json:"unit"` // of Tried and Left: "check", "seed", "value"
	Tried int      `json:"tried"`
	Seeds []uint64 `json:"seeds,omitempty"`
	Left  *int     `json:"left,omitempty"` // nil: there is no end, or it is not known yet
	// NewSituations are those that no earlier run has met.
	NewSituations int `json:"new_situations,omitempty"`
	// NewLines of the server's code are those that no earlier run has executed.
	NewLines int `json:"new_lines,omitempty"`

	// Note says why the part did not run, rests, or had no verdict. Example is such a run's folder.
	Note    string `json:"note,omitempty"`
	Example string `json:"example,omitempty"`
	// Proof names what the part's runs show, if a hunt cannot hold without that: "the search".
	Proof string `json:"proof,omitempty"`
	// Gaps are those of its runs that an entry of known_failures could accept, each name once.
	Gaps []failure.Gap `json:"gaps,omitempty"`
}

// AddGaps adds the gaps that the part does not list yet. It skips those without a name, as no entry
// of known_failures could accept them.
func (p *Part) AddGaps(gaps []failure.Gap) {
	for _, gap := range gaps {
		isListed := slices.ContainsFunc(p.Gaps, func(other failure.Gap) bool { return other.Name == gap.Name })
		if gap.Name != "" && !isListed {
			p.Gaps = append(p.Gaps, gap)
		}
	}
}

// Judged counts the runs with a verdict.
func (p *Part) Judged() int { return p.Runs[listing.Holds] + p.Runs[listing.Violated] }

// JudgedInFull counts the runs with a verdict that have no gap, or only the baseline's.
func (p *Part) JudgedInFull() int { return p.Judged() - p.EndedEarly + p.WithOldGaps }

// AddBrokenOnBoth adds the features that the part does not list yet.
func (p *Part) AddBrokenOnBoth(features ...string) {
	p.BrokenOnBoth = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.BrokenOnBoth, features))))
}

// AllRuns counts the runs that came to their end.
func (p *Part) AllRuns() int {
	return p.Judged() + p.Runs[listing.Inconclusive] + p.Runs[listing.HarnessFailed]
}

// Past is an earlier hunt.
type Past struct {
	Started time.Time       `json:"started"`
	Seconds float64         `json:"seconds"`
	Build   string          `json:"build"` // for people
	Verdict listing.Verdict `json:"verdict"`
	New     int             `json:"new"`
	Open    int             `json:"open"`
	Gone    int             `json:"gone"`
}

// AsPast is the result as later hunts list it.
func (r *Result) AsPast() Past {
	p := Past{Started: r.Started, Seconds: r.Seconds, Build: r.BuildWords(), Verdict: r.Verdict}
	for _, f := range r.Failures {
		switch f.Presence {
		case track.FirstSeen, track.Back:
			p.New++
		case track.Open, track.Unsure:
			p.Open++
		case track.Gone:
			p.Gone++
		case track.Stall, track.Elsewhere:
		}
	}
	return p
}

// Findings lists those of all failures.
func (r *Result) Findings() (all []Finding) {
	for _, f := range r.Failures {
		all = append(all, f.findings()...)
	}
	return all
}

// findings are those of the defect itself.
func (f *Failure) findings() []Finding { return append([]Finding{f.Finding}, f.Also...) }
