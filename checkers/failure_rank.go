package checkers

import (
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judge/defect"
	"soak/history/triage"
	"soak/internal/clientharm"
)

// lostInTrial begins the signature of a trial of extremes that misses acknowledged data.
const lostInTrial = "lost-data."

func (p *part) rank() triage.Rank {
	if p.kind == judge.KindStopped {
		return triage.Stop
	}
	if p.checker == SafeSettings {
		return triage.UnsafeSetting
	}
	if p.checker == KnownBugs { // harm that the run has seen comes first
		return triage.BrokenInvariant
	}
	if finding := p.first.Facts.Sequence; finding != nil && finding.Impact != "" {
		if strings.HasPrefix(finding.Signature, lostInTrial) {
			return triage.Loss
		}
		return clientharm.Harm(finding.Impact).Triage()
	}
	switch {
	case p.Harm == defect.Loss, p.givesOffsetTwice(), p.overwritten > 0:
		return triage.Loss
	case p.Harm == defect.WrongData:
		return triage.WrongData
	case p.Harm == defect.Crash, p.first.Facts.ControllerFault:
		return triage.Crash
	case p.Hangs():
		return triage.Hang
	case p.Harm == defect.Outage:
		return triage.Slow
	case p.BreaksInvariant() && p.checker != Responses:
		return triage.BrokenInvariant
	}
	return triage.FailingRequest
}

// findingNumber is the position of a failure among the findings of the search, from 1; 0 for a
// failure of the load.
func (r *Report) findingNumber(f *Failure) int {
	for _, v := range r.Verdicts {
		if v.Checker == Sequences && f.Root.Checker == Sequences {
			return 1 + slices.IndexFunc(v.Violations, func(x Violation) bool { return f.Has(v.Checker, &x) })
		}
	}
	return 0
}

// onlySearches reports whether the run had no load. The search has then ranked all failures itself.
func (r *Report) onlySearches() bool {
	return !slices.ContainsFunc(r.Verdicts, func(v Verdict) bool { return v.Checker != Sequences && v.Checker != SafeSettings })
}
