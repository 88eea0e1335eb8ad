package observe

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/internal/kafka/clientharm"
)

// unansweredKind names all unconfirmed hangs of a search, whatever their request.
const unansweredKind = "unanswered"

// stallsOf returns a run's stalls: suspected failures that the run could not decide. To name and
// rank them like real failures, it builds a report in which they are violations.
func stallsOf(run *history.Run, r *checkers.Report) (stalls []failure.Finding) {
	suspected := &checkers.Report{Outcome: checkers.Violated}
	for _, v := range r.Verdicts {
		violations := undecidedViolations(r, &v)
		if v.Checker == checkers.Sequences && run.Search != nil {
			violations = append(violations, unconfirmedViolations(run.Search)...)
		}
		if violations != nil {
			verdict := checkers.Verdict{Checker: v.Checker, Outcome: checkers.Violated, Violations: violations}
			suspected.Verdicts = append(suspected.Verdicts, verdict)
		}
	}
	for _, f := range suspected.Failures() {
		stalls = append(stalls, findingOf(suspected, &f))
	}
	return stalls
}

// undecidedViolations returns, as violations, the possible harm that a checker left undecided.
func undecidedViolations(r *checkers.Report, verdict *checkers.Verdict) (all []checkers.Violation) {
	for _, x := range verdict.Excused {
		asGap := checkers.Gap{Gap: history.Gap{What: x.Example}}
		if checkers.MayBeHarm(x) && !r.IsOfFailure(asGap) {
			all = append(all, checkers.Violation{Kind: x.Kind, Sentence: x.Example, Time: x.From})
		}
	}
	return all
}

// undecidedCaseOf returns the failure that a gap would be if its checker had decided it. It returns
// nil if the gap is no undecided case, or if that may have harmed data.
func undecidedCaseOf(r *checkers.Report, gap checkers.Gap) *failure.Finding {
	for _, v := range r.Verdicts {
		at := slices.IndexFunc(v.Excused, func(x checkers.Excused) bool {
			return checkers.MayBeHarm(x) && x.Example != "" && strings.HasPrefix(gap.What, x.Example)
		})
		if at < 0 || !slices.Contains(gap.Checkers, v.Checker) {
			continue
		}
		x := v.Excused[at]
		violation := checkers.Violation{Kind: x.Kind, Sentence: x.Example, Time: x.From}
		verdict := checkers.Verdict{Checker: v.Checker, Outcome: checkers.Violated, Violations: []checkers.Violation{violation}}
		suspected := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{verdict}}
		found := findingOf(suspected, &suspected.Failures()[0])
		if found.Rank >= failure.WrongData {
			return nil
		}
		found.Damage.Violations = undecidedCount(v.Excused, x.Kind)
		return &found
	}
	return nil
}

// undecidedCount counts a checker's undecided cases of one kind, as max_violations limits them.
func undecidedCount(all []checkers.Excused, kind string) (count int64) {
	for _, x := range all {
		if checkers.MayBeHarm(x) && x.Kind == kind {
			count += max(1, x.Count)
		}
	}
	return count
}

// unconfirmedViolations returns, as violations, what a search of request sequences saw but could
// not confirm, because the processor was overloaded or because it did not happen again.
func unconfirmedViolations(search *history.Search) (all []checkers.Violation) {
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

// IsSameStall reports whether found is the failure that an earlier run only suspected as a stall.
// All unconfirmed hangs have the ID unansweredKind, so their sentences must be equal too.
func IsSameStall(found, stall *failure.Finding) bool {
	isOtherHang := stall.ID == unansweredKind && found.Sentence != stall.Sentence
	return failure.Shows(found, stall) && !isOtherHang
}
