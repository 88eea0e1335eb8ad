package failure

import (
	"slices"
	"time"
)

// Observation is what one run, night, search or probe has shown, and what it could judge.
type Observation struct {
	// Build is a digest of the server's files, settings and label. Settings is one of the user's
	// settings alone: a change of them fixes nothing.
	Build    string `json:"build,omitempty"`
	Settings string `json:"settings,omitempty"`

	Scenario string        `json:"scenario,omitempty"`
	Folder   string        `json:"folder,omitempty"` // its name; "" if it is not kept
	Took     time.Duration `json:"took"`

	Findings []Finding `json:"findings,omitempty"`
	// Stalls would be findings, but a busy machine or a client may explain them.
	Stalls []Finding `json:"anomalies,omitempty"`
	Judged Scope     `json:"judged,omitzero"`
	Gaps   []Gap     `json:"gaps,omitempty"`
}

// Scope says which failures an observation would have shown, if the build had them.
type Scope struct {
	// Checkers have held in a run that met all it was asked to. One that is violated may hide a
	// further failure.
	Checkers []string `json:"checkers,omitempty"`

	// Checks are those that a probe has made, each with its versions. Skipped are those that it could
	// not make in some version, and Declined those of which the server does not offer some.
	Checks   map[string][]int16 `json:"checks,omitempty"`
	Skipped  []string           `json:"skipped,omitempty"`
	Declined []string           `json:"declined,omitempty"`
	// Watched are the checks that have a result only if something is amiss.
	Watched []string `json:"watched,omitempty"`

	// Repeated is the folder of the run that a repeat has followed. Reached are that run's failures
	// whose situation it has reached. Lacking is what they need, and this build does not offer.
	Repeated string `json:"repeated,omitempty"`
	Reached  []Name `json:"reached,omitempty"`
	Lacking  string `json:"lacking,omitempty"`

	// Schedule names the load and the faults of a hunt's run. Runs with the same one can be compared,
	// whatever they were started for. It is "" if no other run is like this one.
	Schedule string `json:"schedule,omitempty"`
	// Decided are the checkers that have a verdict in a run that came to its end, also beside other
	// failures and gaps. MissedMinimums has the count of each measure of coverage that fell short.
	Decided        []string         `json:"decided,omitempty"`
	MissedMinimums map[string]int64 `json:"missed_minimums,omitempty"`
	// WithEachSymptom are the checkers that have dropped violations, but kept one of each symptom.
	WithEachSymptom []string `json:"with_each_symptom,omitempty"`
	// Faults are the kinds of which the run has confirmed one.
	Faults []string `json:"faults,omitempty"`
}

// Gap is something that was asked, and not judged.
type Gap struct {
	Name string `json:"name,omitempty"` // by which it can be accepted; "" for missing evidence
	What string `json:"what"`
	// OfHarness says that Soak itself has failed.
	OfHarness bool `json:"of_harness,omitempty"`
	// IsOfFailure says that a failure of the same run has caused it, so it is accepted with that.
	IsOfFailure bool `json:"of_failure,omitempty"`
	// Undecided is the failure that the gap would be, had the run decided it. It is nil for other
	// gaps, and for possible harm to data, whose size is unknown.
	Undecided *Finding `json:"-"`
	// IsBrokenFeature says that the server advertises a feature, which does not work.
	IsBrokenFeature bool `json:"broken_feature,omitempty"`
}

// Answer is what an observation says about one failure.
type Answer int

// The answers.
const (
	Unjudged   Answer = iota // it could not have shown the failure
	NotOffered               // the build lacks what the failure needs
	Clean
	Shown
)

// Says is the one rule for whether a run was enough to judge a failure.
func (o *Observation) Says(sought *Finding) Answer {
	isIt := func(found Finding) bool { return Shows(&found, sought) }
	wasReached := slices.Contains(o.Judged.Reached, sought.Name)
	switch {
	case slices.ContainsFunc(o.Findings, isIt):
		return Shown
	case sought.Check() != "":
		return o.Judged.answerOfCheck(sought)
	case wasReached && o.Judged.Lacking != "":
		return NotOffered
	case wasReached, slices.Contains(o.Judged.Checkers, sought.Checker):
		return Clean
	}
	return Unjudged
}

// SaysBeside is Says for a comparison with the run that has shown the failure. A server with many
// bugs never has a run without a gap. So a run of the same schedule is clean too if it has covered
// as much as the failed one, and the failure's checker has a verdict.
func (o *Observation) SaysBeside(failed *Observation, sought *Finding) Answer {
	if answer := o.Says(sought); answer != Unjudged {
		return answer
	}
	isAlike := failed.Judged.Schedule != "" && o.Judged.Schedule == failed.Judged.Schedule
	isDecided := slices.Contains(o.Judged.Decided, sought.Checker)
	hasEachSymptom := slices.Contains(o.Judged.WithEachSymptom, sought.Checker)
	mayBeHidden := slices.ContainsFunc(o.Findings, func(other Finding) bool {
		if hasEachSymptom {
			other = other.withoutDropped()
		}
		return other.mayInclude(sought)
	})
	if isAlike && o.CameAsFarAs(failed) && isDecided && !mayBeHidden {
		return Clean
	}
	return Unjudged
}

// CameAsFarAs reports whether a run has had each kind of fault that another had, has left out no
// further part, and has missed only the minimums that the other missed, by nearly as much.
func (o *Observation) CameAsFarAs(other *Observation) bool {
	for measure, count := range o.Judged.MissedMinimums {
		otherCount, wasMissed := other.Judged.MissedMinimums[measure]
		if !wasMissed || 10*count < 9*otherCount {
			return false
		}
	}
	for _, gap := range o.Gaps {
		isShared := slices.ContainsFunc(other.Gaps, func(g Gap) bool { return g.Name == gap.Name })
		if gap.Name != "" && !isShared {
			return false
		}
	}
	return isSubset(other.Judged.Faults, o.Judged.Faults)
}

// answerOfCheck says why a probe lacks a wrong result: the check has passed, could not be made, or
// is not offered in that version.
func (s *Scope) answerOfCheck(sought *Finding) Answer {
	versions, wasMade := s.Checks[sought.Check()]
	hasVersions := !sought.dependsOnVersion() || isSubset(sought.Versions, versions)
	switch {
	case wasMade && hasVersions, slices.Contains(s.Watched, sought.Check()):
		return Clean
	case !s.IsProbe(), s.MayHaveSkipped(sought.Check()):
		return Unjudged
	}
	return NotOffered
}

// IsProbe reports whether the observation is that of a probe.
func (s *Scope) IsProbe() bool { return len(s.Checks) > 0 }

// MayHaveSkipped reports whether a probe may have left a check out. One that skips several does not
// name them all.
func (s *Scope) MayHaveSkipped(check string) bool {
	_, wasMade := s.Checks[check]
	wasReached := wasMade || slices.Contains(s.Declined, check)
	return slices.Contains(s.Skipped, check) || (len(s.Skipped) > 0 && !wasReached)
}
