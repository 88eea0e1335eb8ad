package huntreport

import (
	"cmp"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results"
)

// Result is what one hunt has shown, with what is left of earlier ones.
type Result struct {
	Type     string  `json:"type"` // "hunt"
	Verdict  Verdict `json:"verdict"`
	Sentence string  `json:"sentence"`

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
	Forgotten []string `json:"forgotten,omitempty"`

	Failures []Failure `json:"failures"` // in the order of Sections, and then by rank
	Parts    []Part    `json:"parts"`
	Earlier  []Past    `json:"earlier"` // the newest first
}

// Verdict is that of a whole hunt.
type Verdict string

// The verdicts, which are also the outcomes of a hunt's runs.
const (
	Holds         Verdict = "holds"
	Violated      Verdict = "violated"
	Inconclusive  Verdict = "inconclusive"
	HarnessFailed Verdict = "harness-failed"
)

// Status says whether the server still has a failure.
type Status string

// The statuses.
const (
	New    Status = "new"    // no earlier hunt has seen it
	Back   Status = "back"   // it was gone
	Open   Status = "open"   // this build has shown it
	Unsure Status = "unsure" // an earlier build has shown it, and too few repeats say that it is gone
	Gone   Status = "gone"

	// Undecided is an anomaly that a busy machine may explain, or a hang that is not confirmed.
	Undecided Status = "undecided"
	// Elsewhere is a failure of other settings, which the repeats have not shown with these.
	Elsewhere Status = "other-settings"
)

// Failure is one defect, and one row of every list. It has the name and the words of its first
// finding.
type Failure struct {
	Finding
	Rank    failure.Rank `json:"rank,omitempty"`    // the worst of its findings
	Heading Section      `json:"section,omitempty"` // under which it is listed
	Also    []Finding    `json:"also,omitempty"`    // the same defect under other names
	// MayFollow are the failures whose evidence relies on the basic response that this one spoils.
	MayFollow []Failure `json:"may_follow,omitempty"`
}

// Finding is a failure under the name that one kind of run gives it.
type Finding struct {
	ID       string        `json:"id"`                // as gate files name it
	Checker  string        `json:"checker,omitempty"` // that found its root; "" for the probe
	Harm     checkers.Harm `json:"harm"`
	Sentence string        `json:"sentence"`
	KnownBug string        `json:"known_bug,omitempty"` // of Kafka
	Rank     failure.Rank  `json:"rank,omitempty"`
	Facts    failure.Facts `json:"facts,omitzero"`
	// Marks are its names. Findings with a mark in common are one failure.
	Marks []string `json:"marks,omitempty"`
	// NewestFails says that a check of the probe is wrong in the version that Soak's other parts use.
	NewestFails bool `json:"newest_fails,omitempty"`
	// Versions are those of the request in which a check of the probe is wrong.
	Versions []int16 `json:"versions,omitempty"`
	// Cause is the kind of fault that is blamed for a loss, or several with " or " between them. Only
	// a hunt with a baseline tells losses apart by it.
	Cause string `json:"cause,omitempty"`
	// Folder is the name of a run's that shows it. It is "" for a check of the probe.
	Folder string `json:"folder,omitempty"`

	Status    Status    `json:"status,omitempty"`
	Progress  string    `json:"progress,omitempty"` // of the repeats, if this hunt has not seen it
	Clean     int       `json:"clean,omitempty"`    // repeats that have missed it, while it is Unsure
	Accepted  string    `json:"accepted,omitempty"` // who answers for it
	Parts     []string  `json:"parts,omitempty"`    // that have found it
	Runs      int       `json:"runs,omitempty"`     // of this hunt that showed it
	FirstSeen time.Time `json:"first_seen,omitzero"`
	Reproduce string    `json:"reproduce,omitempty"`

	// Comparison is "" without a baseline. Evidence has the counts of both builds.
	Comparison Comparison `json:"comparison,omitempty"`
	Evidence   string     `json:"evidence,omitempty"`
}

// Part is what one part of the hunt has done.
type Part struct {
	Name    string          `json:"name"`
	Runs    map[Verdict]int `json:"runs"`
	Cut     int             `json:"cut,omitempty"` // further runs that the hunt's end interrupted
	Starved int             `json:"starved,omitempty"`
	Seconds float64         `json:"seconds"`
	// EndedEarly counts the violated runs that their failure has kept from their end.
	EndedEarly int `json:"ended_early,omitempty"`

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
}

// Judged counts the runs with a verdict.
func (p *Part) Judged() int { return p.Runs[Holds] + p.Runs[Violated] }

// AllRuns counts the runs that came to their end.
func (p *Part) AllRuns() int { return p.Judged() + p.Runs[Inconclusive] + p.Runs[HarnessFailed] }

// Past is an earlier hunt.
type Past struct {
	Started time.Time `json:"started"`
	Seconds float64   `json:"seconds"`
	Build   string    `json:"build"` // for people
	Verdict Verdict   `json:"verdict"`
	New     int       `json:"new"`
	Open    int       `json:"open"`
	Gone    int       `json:"gone"`
}

// AsPast is the result as later hunts list it.
func (r *Result) AsPast() Past {
	p := Past{Started: r.Started, Seconds: r.Seconds, Build: r.BuildWords(), Verdict: r.Verdict}
	for _, f := range r.Failures {
		switch f.Status {
		case New, Back:
			p.New++
		case Open, Unsure:
			p.Open++
		case Gone:
			p.Gone++
		case Undecided, Elsewhere:
		}
	}
	return p
}

// Findings lists those of all failures.
func (r *Result) Findings() (all []Finding) {
	for _, f := range r.Failures {
		all = append(all, f.findings()...)
		for _, follower := range f.MayFollow {
			all = append(all, follower.findings()...)
		}
	}
	return all
}

// findings are those of the defect itself.
func (f *Failure) findings() []Finding {
	first := f.Finding
	first.Rank = cmp.Or(first.Rank, f.Rank) // JSON has only the rank of the row
	return append([]Finding{first}, f.Also...)
}
