package campaign

import (
	"cmp"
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

// Signature is that of the root violation, as in "no-crash/panic @ kill".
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
}

func caveatsOf(r *checkers.Report) Caveats {
	return Caveats{LeftOut: r.LeftOut != "" && r.Outcome != checkers.Violated, Excused: narrate.Excuses(r)}
}

// Condense makes a journal's record from the observation of a report. began is the run's start.
func Condense(seen failure.Observation, r *checkers.Report, began int64) Observed {
	o := Observed{Findings: findingsOf(seen.Findings, r, began), Gap: firstUnnamedGap(r), Caveats: caveatsOf(r)}
	o.NamedGaps = slices.DeleteFunc(seen.Gaps, func(gap failure.Gap) bool { return gap.Name == "" })
	if len(o.Findings) > 0 || len(o.NamedGaps) > 0 {
		o.Scenario = seen.Scenario
	}
	return o
}

func findingsOf(seen []failure.Finding, r *checkers.Report, began int64) (all []Finding) {
	narrator := narrate.Narrator{Run: &history.Run{Phases: []history.Phase{{Start: began}}}}
	failures := r.Failures()
	for _, found := range seen {
		whole := &failures[slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == found.ID })]
		root := whole.Root
		all = append(all, Finding{
			Finding: found, Kind: root.Kind, Place: root.Place, Sequel: narrator.Sequel(root.Violation),
			Also: slices.DeleteFunc(slices.Clone(whole.Checkers), func(id string) bool { return id == root.Checker }),
			At:   earliestViolation(narrate.Only(r, whole), began),
		})
	}
	return all
}

// earliestViolation is in ns from began. It is 0 if no violation has a time.
func earliestViolation(r *checkers.Report, began int64) (earliest int64) {
	for _, verdict := range r.Verdicts {
		for _, v := range verdict.Violations {
			if v.Time != 0 {
				at := max(1, v.Time-began)
				earliest = min(cmp.Or(earliest, at), at)
			}
		}
	}
	return earliest
}

// gapLength keeps the answers of a pod within its log.
const gapLength = 200

func firstUnnamedGap(r *checkers.Report) Gap {
	if r.HarnessError != "" {
		return Gap{Harness, r.HarnessError}
	}
	for _, gap := range r.AllGaps() {
		if gap.Name == "" {
			lackers := append(gap.Checkers, checkers.Coverage)
			return Gap{lackers[0], words.Shorten(gap.What, gapLength)}
		}
	}
	return Gap{}
}

// ReadObservations has what the runs in a campaign's journal have shown, for soak accept. It leaves
// out partial findings, as no entry can accept them.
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
			all = append(all, observe.Run("", nil, checkers.OfSettings(l.Run.Unsafe)))
		}
		for _, o := range []Observed{l.Observed, l.Run.Observed, l.Survey} {
			seen := failure.Observation{Gaps: o.NamedGaps}
			for _, f := range o.Findings {
				if !f.Partial {
					seen.Findings = append(seen.Findings, f.Finding)
				}
			}
			if seen.Findings != nil || seen.Gaps != nil {
				all = append(all, seen)
			}
		}
		return nil
	})
	return all, err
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
}

// Judge holds a run against the file. An accepted finding closes none of the run's gaps.
func (k Known) Judge(o *Observed) Judgement {
	j := Judgement{Gap: o.Gap}
	var standings []listing.Standing
	for _, f := range o.Findings {
		decision := k.File.Accept(&f.Finding, o.Scenario, k.Now)
		hasEntry := decision.By != "" || decision.Refused != ""
		if f.Partial && hasEntry {
			decision = known.Decision{Refused: "its run was not recorded in full; make it again with soak campaign --known"}
		}
		j.Decisions = append(j.Decisions, decision)
		standings = append(standings, listing.Standing{Accepted: decision.By})
	}
	gaps := k.File.OpenGaps(o.NamedGaps, o.Scenario, k.Now)
	ofHarness := o.Gap.Checker == Harness
	if len(gaps) > 0 && !ofHarness { // what a run has left out often explains its other gaps
		j.Gap = Gap{checkers.Coverage, gaps[0].What}
	}
	if o.Gap != (Gap{}) {
		gaps = append(gaps, failure.Gap{What: o.Gap.What, OfHarness: ofHarness})
	}
	j.Verdict = listing.Decide(standings, gaps)
	return j
}
