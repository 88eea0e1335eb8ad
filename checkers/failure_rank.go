package checkers

import (
	"slices"
	"strings"

	"soak/checkers/internal/judge"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// lostInTrial begins the signature of a trial of extremes that misses acknowledged data.
const lostInTrial = "lost-data."

func (p *part) rank() failure.Rank {
	if p.kind == judge.KindStopped {
		return failure.Stop
	}
	if p.checker == SafeSettings {
		return failure.UnsafeSetting
	}
	if p.checker == KnownBugs { // harm that the run has seen comes first
		return failure.BrokenInvariant
	}
	if finding := p.first.Facts.Sequence; finding != nil && finding.Impact != "" {
		if strings.HasPrefix(finding.Signature, lostInTrial) {
			return failure.Loss
		}
		return clientharm.Harm(finding.Impact).Triage()
	}
	switch {
	case p.Harm == HarmLoss, p.givesOffsetTwice(), p.overwritten > 0:
		return failure.Loss
	case p.Harm == HarmWrongData:
		return failure.WrongData
	case p.Harm == HarmCrash, p.first.Facts.ControllerFault:
		return failure.Crash
	case p.Hangs():
		return failure.Hang
	case p.Harm == HarmOutage:
		return failure.Slow
	case p.BreaksInvariant() && p.checker != Responses:
		return failure.BrokenInvariant
	}
	return failure.FailingRequest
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
