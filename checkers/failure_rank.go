package checkers

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judge/defect"
	"soak/internal/clientharm"
)

// harmRank orders failures, from the least. It is finer than Harm, whose values are released,
// and it puts a hang above a failing request.
type harmRank int

const (
	rankHarmless harmRank = iota
	rankUnknown
	rankSlow
	rankFailingRequest
	rankHang
	rankBrokenInvariant // the next fault may turn it into wrong data
	rankCrash
	rankStop
	rankWrongData
	rankLoss
)

var impactRanks = map[clientharm.Harm]harmRank{
	clientharm.Data: rankWrongData, clientharm.Crash: rankCrash, clientharm.Hang: rankHang,
	clientharm.Failure: rankFailingRequest, clientharm.None: rankHarmless,
}

func (p *part) rank() harmRank {
	if p.kind == judge.KindStopped {
		return rankStop
	}
	if finding := p.first.Facts.Sequence; finding != nil && finding.Impact != "" {
		if r, known := impactRanks[clientharm.Harm(finding.Impact)]; known {
			return r
		}
		return rankUnknown
	}
	switch {
	case p.Harm == defect.Loss, p.givesOffsetTwice():
		return rankLoss
	case p.Harm == defect.WrongData:
		return rankWrongData
	case p.Harm == defect.Crash:
		return rankCrash
	case p.Hangs():
		return rankHang
	case p.Harm == defect.Outage:
		return rankSlow
	case p.BreaksInvariant() && p.checker != Responses:
		return rankBrokenInvariant
	}
	return rankFailingRequest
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
	return len(r.Verdicts) == 1 && r.Verdicts[0].Checker == Sequences
}
