package reproduce

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/results/observe"
)

// Comparison makes tries that compare two builds, each of which may have many other defects. Their
// outcomes do not change the rate that the run's folder keeps.
type Comparison struct {
	// Counts reports whether a failure with the stored one's name is the one that is looked for.
	Counts func(f *checkers.Failure, r *checkers.Report, faults []history.Fault) bool
	// MayShrink lets a try follow the shrunk scenario. That of one build may not suit another.
	MayShrink bool
	// OnlyExcerpt makes the try short: it has the whole load, but only the faults that came with the
	// failure. A clean one proves nothing.
	OnlyExcerpt bool
	// Adapt changes the stored scenario for the build that is tried. It may be nil.
	Adapt func(*scenario.Scenario)
	// Beside are further failures of the stored run. A try of its whole schedule is judged for them
	// too, as it takes minutes.
	Beside []SiblingFailure
}

// needsWholeTry reports whether a try must go on after the first violation of a failure. That one
// may lack the harm or the cause that counts, and later tries may follow an excerpt as it has run.
func (c *Comparison) needsWholeTry(f *checkers.Failure) bool {
	mayGetWorse := len(f.Checkers) > 1 || f.Harm == checkers.HarmLoss
	return mayGetWorse || c.Beside != nil || c.OnlyExcerpt
}

// SiblingFailure is a failure of the stored run that a try is judged for beside its own.
type SiblingFailure struct {
	ID     string
	Counts func(f *checkers.Failure, r *checkers.Report, faults []history.Fault) bool
	// Judged gets the outcome of each try.
	Judged func(Outcome)
}

// judgeSiblings leaves out the failures whose feature the build lacks. Their own tries say which.
func (c *Case) judgeSiblings(t judged, all []SiblingFailure) {
	failures := c.report.Failures()
	for _, sibling := range all {
		at := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == sibling.ID })
		if at < 0 {
			continue
		}
		other := &Case{run: c.run, report: c.report, faults: c.faults, failure: &failures[at]}
		if other.notOffered(t) == "" {
			outcome, _ := other.judge(t, &Comparison{Counts: sibling.Counts})
			sibling.Judged(outcome)
		}
	}
}

// isSeenOnce reports whether the steps of a try got the stored run's wrong response, which then did
// not repeat. The stored run has confirmed that it is a bug, so once is enough to say that a build
// has it. A search keeps no such sighting if a race or a lag of a correct server may explain it.
func (c *Case) isSeenOnce(t judged) bool {
	stored := c.finding()
	if stored == nil || t.run.Search == nil {
		return false
	}
	return slices.ContainsFunc(t.run.Search.Findings, func(f history.SearchFinding) bool {
		isSame := f.Signature == stored.Signature && f.Harm == stored.Harm && f.Impact == stored.Impact
		return isSame && f.Unconfirmed && !f.Starved
	})
}

// mayHideInComparison reports whether another failure of a try may have kept the stored one from
// showing, so that the try proves nothing.
func (c *Case) mayHideInComparison(t judged, other *checkers.Failure) bool {
	otherIsFromSearch := other.Root.Facts.Sequence != nil
	storedIsFromSearch := c.finding() != nil
	if !otherIsFromSearch || !storedIsFromSearch {
		// The report may have filed the stored violation as a consequence of the other failure.
		return other.Has(c.failure.Root.Checker, c.failure.Root.Violation)
	}
	// A search sends a sequence of requests. It cannot go on after a crash or an outage, and it is
	// known to get past another failure only if the stored run had that one too.
	stopsSequence := other.Harm == checkers.HarmCrash || other.Harm == checkers.HarmOutage
	storedRunLackedIt := c.isNew(t, other)
	return stopsSequence || storedRunLackedIt
}

// notOffered names the request, the setting or the workload that the failure needs, and that the
// try's build lacks.
func (c *Case) notOffered(t judged) string {
	finding, tried := c.finding(), t.run.Search
	switch {
	case finding == nil && observe.VerdictOf(t.report, c.failure.Root.Checker).Outcome == checkers.NotApplicable:
		return strings.Join(c.newlyMissing(t), ", ")
	case finding == nil || tried == nil:
		return ""
	case tried.Extremes != nil:
		return refusedValue(tried.Extremes)
	}
	return missingRequest(finding, tried.Tallies)
}

func refusedValue(trial *history.ExtremesTrial) string {
	for _, v := range trial.Values {
		if v.Outcome == history.ValueRefused {
			return v.Step
		}
	}
	return ""
}

// missingRequest relies on the tallies having each version that a server advertises.
func missingRequest(finding *history.SearchFinding, tallies []history.SearchTally) string {
	if finding.Request == "" || len(tallies) == 0 {
		return ""
	}
	missing := finding.Request
	for _, tally := range tallies {
		if tally.Request != finding.Request {
			continue
		}
		if len(finding.Versions) == 0 || slices.Contains(finding.Versions, tally.Version) {
			return ""
		}
		missing = fmt.Sprintf("%s v%d", finding.Request, finding.Versions[0])
	}
	return missing
}
