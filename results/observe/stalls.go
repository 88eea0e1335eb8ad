package observe

import (
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/clientharm"
	"soak/internal/series"
)

// unansweredKind names all unconfirmed hangs of a search, whatever their request.
const unansweredKind = "unanswered"

// stallsOf names and ranks what a run has put down to a busy machine, as if it were violations.
func stallsOf(run *history.Run, r *checkers.Report) (stalls []failure.Finding) {
	suspected := &checkers.Report{Outcome: checkers.Violated}
	for _, v := range r.Verdicts {
		verdict := checkers.Verdict{Checker: v.Checker, Outcome: checkers.Violated}
		for _, x := range v.Excused {
			if x.Ruling == checkers.RulingInconclusive && series.BlamesMachine([]checkers.Excuse{x.Excuse}) {
				verdict.Violations = append(verdict.Violations, checkers.Violation{Kind: x.Kind, Sentence: x.Example, Time: x.From})
			}
		}
		if v.Checker == checkers.Sequences && run.Search != nil {
			verdict.Violations = append(verdict.Violations, unconfirmedFindings(run.Search)...)
		}
		if verdict.Violations != nil {
			suspected.Verdicts = append(suspected.Verdicts, verdict)
		}
	}
	for _, f := range suspected.Failures() {
		stalls = append(stalls, findingOf(suspected, &f))
	}
	return stalls
}

// unconfirmedFindings are those of a search that has lacked a processor, or has not seen them
// again.
func unconfirmedFindings(search *history.Search) (all []checkers.Violation) {
	for _, sentence := range search.UnconfirmedHangs {
		hang := &history.SearchFinding{Sentence: sentence, Impact: string(clientharm.Hang)}
		all = append(all, checkers.Violation{Kind: unansweredKind, Sentence: sentence, Facts: checkers.Facts{Sequence: hang}})
	}
	for i := range search.Findings {
		if f := &search.Findings[i]; f.Undecided() {
			all = append(all, checkers.Violation{Kind: f.Harm, Sentence: f.Sentence, Facts: checkers.Facts{Symptom: f.Signature, Sequence: f}})
		}
	}
	return all
}

// IsSameStall reports whether a finding may be what a stall would have been. Unconfirmed hangs
// share one ID, so only their sentences tell them apart.
func IsSameStall(found, stall *failure.Finding) bool {
	return failure.Shows(found, stall) && (stall.ID != unansweredKind || found.Sentence == stall.Sentence)
}
