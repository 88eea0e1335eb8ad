package campaign

import (
	"slices"
	"time"

	"soak/campaign/internal/journal"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/observe"
	"soak/results/words"
)

// Observed is the part of a run's failure.Observation that every campaign's journal keeps. It is
// empty for most runs that hold, so their lines stay short.
type Observed struct {
	Scenario string    `json:"scenario,omitempty"` // its name, if the run has something to accept
	Findings []Finding `json:"findings,omitempty"`
	// Stalls are the possible harm that the run could not decide.
	Stalls []failure.Finding `json:"undecided,omitempty"`
	// NamedGaps can be accepted. Gap is the first of those that cannot.
	NamedGaps []failure.Gap `json:"named_gaps,omitempty"`
	Gap       Gap           `json:"gap,omitzero"`
	Caveats
}

// Finding is a failure of one run, with what a summary says of its root violation.
type Finding struct {
	failure.Finding
	Kind   string   `json:"kind"`
	Place  string   `json:"place,omitempty"`  // the kind of the last active fault, or the phase
	Sequel string   `json:"sequel,omitempty"` // what became of lost records
	Also   []string `json:"also,omitempty"`   // the other checkers that found a part of it
	// At is when its earliest violation came, in ns from the run's start. It is 0 if that is unknown.
	At int64 `json:"at,omitempty"`
	// Partial says that the whole damage is unknown, so nothing may accept the finding.
	Partial bool `json:"partial,omitempty"`
}

// Signature returns the checker, kind and place of the finding's root violation, as in
// "no-crash/panic @ kill".
func (f *Finding) Signature() string {
	return checkers.Signature{Checker: f.Checker, Kind: f.Kind, Place: f.Place}.String()
}

// Gap is a reason why a run was not judged in full.
type Gap struct {
	Checker string `json:"checker"`
	What    string `json:"what"`
}

// Caveats are why a run proves less than its outcome says.
type Caveats struct {
	LeftOut bool              `json:"left_out,omitempty"` // it had only some faults of its scenario
	Excused []checkers.Excuse `json:"excused,omitempty"`  // those that covered an anomaly
	Cases   []string          `json:"cases,omitempty"`    // what those anomalies were, as plurals
}

func caveatsOf(r *checkers.Report) Caveats {
	return Caveats{LeftOut: r.LeftOut != "" && r.Outcome != checkers.Violated, Excused: narrate.Excuses(r), Cases: narrate.ExcusedCases(r)}
}

// Condense reduces a run's observation and report to what a journal keeps: the findings, the gaps
// that have a name, and the first gap that has none. began is the run's start, in ns.
func Condense(seen failure.Observation, r *checkers.Report, began int64) Observed {
	o := Observed{Findings: findingsOf(seen.Findings, r, began), Gap: firstUnnamedGap(r), Caveats: caveatsOf(r)}
	o.NamedGaps = slices.DeleteFunc(slices.Clone(seen.Gaps), func(gap failure.Gap) bool { return gap.Name == "" })
	o.Stalls = seen.Stalls
	if len(o.Findings)+len(o.Stalls)+len(o.NamedGaps) > 0 {
		o.Scenario = seen.Scenario
	}
	return o
}

// findingsOf adds to each finding the details that a summary prints. They come from the report's
// failure with the same ID, which must exist. began is the run's start, in ns.
func findingsOf(seen []failure.Finding, r *checkers.Report, began int64) (all []Finding) {
	// Of the run, the narrator needs only the start, to put times into words.
	narrator := narrate.Narrator{Run: &history.Run{Phases: []history.Phase{{Start: began}}}}
	failures := r.Failures()
	for _, found := range seen {
		at := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == found.ID })
		reported := &failures[at]
		root := reported.Root
		otherCheckers := slices.DeleteFunc(slices.Clone(reported.Checkers), func(id string) bool { return id == root.Checker })
		itsViolations := narrate.Only(r, reported)
		all = append(all, Finding{
			Finding: found, Kind: root.Kind, Place: root.Place, Sequel: narrator.Sequel(root.Violation),
			Also: otherCheckers,
			At:   earliestViolation(itsViolations, began),
		})
	}
	return all
}

// earliestViolation returns the time from began to the report's first violation, in ns. It returns
// 0 if no violation has a time.
func earliestViolation(r *checkers.Report, began int64) (earliest int64) {
	for _, verdict := range r.Verdicts {
		for _, v := range verdict.Violations {
			if v.Time != 0 {
				at := max(1, v.Time-began) // 0 would mean that the time is unknown
				if earliest == 0 || at < earliest {
					earliest = at
				}
			}
		}
	}
	return earliest
}

// gapLength keeps the answers of a pod within its log.
const gapLength = 200

// firstUnnamedGap returns the first reason for an incomplete verdict that no user can accept: an
// error of Soak itself, or else a gap without a name. It returns the zero Gap if there is none.
func firstUnnamedGap(r *checkers.Report) Gap {
	if r.HarnessError != "" {
		return Gap{Harness, r.HarnessError}
	}
	for _, gap := range r.AllGaps() {
		if gap.Name == "" && !r.IsOfFailure(gap) {
			checker := checkers.Coverage
			if len(gap.Checkers) > 0 {
				checker = gap.Checkers[0]
			}
			return Gap{checker, words.Shorten(gap.What, gapLength)}
		}
	}
	return Gap{}
}

// ReadObservations reads from a campaign's journal all that soak accept could accept: unsafe
// settings, named gaps and findings. A line is of a simulated run, of a run on a real server, or
// of the survey, which is that server's first start without faults.
func ReadObservations(dir string) (all []failure.Observation, err error) {
	type line struct {
		Observed          // of the simulator
		Run      struct { // of a real server
			Observed
			Unsafe []history.UnsafeSetting `json:"unsafe"`
		} `json:"run"`
		Survey Observed `json:"survey"`
	}
	err = journal.ReadAny(dir, func(l *line) error {
		if len(l.Run.Unsafe) > 0 {
			reportOfSettings := checkers.OfSettings(l.Run.Unsafe)
			all = append(all, observe.Run("", nil, reportOfSettings))
		}
		// A line fills only one of these three, and the empty ones add nothing.
		for _, o := range []Observed{l.Observed, l.Run.Observed, l.Survey} {
			seen := o.acceptable()
			if seen.Findings != nil || seen.Gaps != nil {
				all = append(all, seen)
			}
		}
		return nil
	})
	return all, err
}

// acceptable returns the named gaps and the complete findings, as only those can be accepted.
func (o Observed) acceptable() failure.Observation {
	seen := failure.Observation{Gaps: o.NamedGaps}
	for _, f := range o.Findings {
		if !f.Partial {
			seen.Findings = append(seen.Findings, f.Finding)
		}
	}
	return seen
}

// Known is the file of --known at the start of a command. The zero value accepts nothing. Journals
// never store what it has accepted, so a campaign that goes on follows today's file.
type Known struct {
	File *known.File
	Now  time.Time
}

// Judgement is what a run means for its campaign.
type Judgement struct {
	Verdict   listing.Verdict
	Decisions []known.Decision // one for each finding
	Gap       Gap              // the first that is not accepted
	Undecided string           // the first possible harm that is not accepted; "" if there is none
}

// Judge gives a run its verdict, from those of its findings and gaps that the file of known
// failures does not accept.
func (k Known) Judge(o *Observed) Judgement {
	var decisions []known.Decision
	var standings []listing.Standing
	for _, f := range o.Findings {
		decision := k.accept(&f, o.Scenario)
		decisions = append(decisions, decision)
		standings = append(standings, listing.Standing{Accepted: decision.By})
	}
	openNamedGaps := k.File.OpenGaps(o.NamedGaps, o.Scenario, k.Now)
	unnamedGaps := o.Gap.asList() // no entry can accept a gap without a name
	verdict := listing.Decide(standings, slices.Concat(openNamedGaps, unnamedGaps))
	return Judgement{Verdict: verdict, Decisions: decisions, Gap: gapToShow(openNamedGaps, o.Gap), Undecided: k.firstUndecided(o)}
}

// firstUndecided describes the first stall of a run that no entry would accept as a failure.
func (k Known) firstUndecided(o *Observed) string {
	for _, stall := range o.Stalls {
		if k.File.Accept(&stall, o.Scenario, k.Now).By == "" {
			return stall.Sentence
		}
	}
	return ""
}

// accept asks the file of known failures whether it accepts a finding. An entry that matches a
// partial finding is refused, because the whole damage may be more than the entry allows.
func (k Known) accept(f *Finding, scenario string) known.Decision {
	decision := k.File.Accept(&f.Finding, scenario, k.Now)
	isAccepted, isRefused := decision.By != "", decision.Refused != ""
	matchesEntry := isAccepted || isRefused
	if f.Partial && matchesEntry {
		return known.Decision{Refused: "its run was not recorded in full; make it again with soak campaign --known"}
	}
	return decision
}

// asList converts the gap for listing.Decide. The zero Gap means none, so it gives an empty list.
func (g Gap) asList() []failure.Gap {
	if g == (Gap{}) {
		return nil
	}
	return []failure.Gap{{What: g.What, OfHarness: g.Checker == Harness}}
}

// gapToShow picks the one gap of a run that a summary prints. An error of Soak itself comes first.
// Next is a named gap: a part that the run has left out often explains why evidence is missing.
func gapToShow(named []failure.Gap, unnamed Gap) Gap {
	if unnamed.Checker == Harness || len(named) == 0 {
		return unnamed
	}
	return Gap{checkers.Coverage, named[0].What}
}
