package observe

import (
	"maps"
	"slices"

	"soak/checkers"
	"soak/history/failure"
)

// signaturesOf lists a failure's signatures. A checker that has dropped violations of other kinds
// gets one more, without a kind: those violations may belong to the failure too.
func signaturesOf(r *checkers.Report, f *checkers.Failure) (all []failure.Signature) {
	for i := range r.Verdicts {
		verdict := &r.Verdicts[i]
		if !slices.Contains(f.Checkers, verdict.Checker) {
			continue
		}
		dropped := droppedByKind(verdict)
		unexplained := verdict.Unkept()
		for _, s := range keptSignatures(verdict, f) {
			isNewKind := !slices.ContainsFunc(all, func(o failure.Signature) bool { return o.Checker == s.Checker && o.Kind == s.Kind })
			s.HasMore = dropped[s.Kind] > 0
			if isNewKind && s.HasMore {
				unexplained -= dropped[s.Kind]
			}
			all = append(all, s)
		}
		if unexplained > 0 {
			all = append(all, failure.Signature{Checker: verdict.Checker, HasMore: true})
		}
	}
	return all
}

// droppedByKind counts the violations that a verdict has only in its totals.
func droppedByKind(verdict *checkers.Verdict) map[string]int64 {
	dropped := map[string]int64{}
	maps.Copy(dropped, verdict.Totals.Kinds)
	for i := range verdict.Violations {
		dropped[verdict.Violations[i].Kind]--
	}
	return dropped
}

// keptSignatures has each signature of a failure in one verdict once.
func keptSignatures(verdict *checkers.Verdict, f *checkers.Failure) (all []failure.Signature) {
	for i := range verdict.Violations {
		v := checkers.Sighting{Checker: verdict.Checker, Violation: &verdict.Violations[i]}
		s := failure.Signature{Checker: v.Checker, Kind: v.Kind, Place: v.Signature().Place, Rank: ranksOfHarms[v.Harm()]}
		if v.Harm() == checkers.HarmOutage { // one violation does not tell a hang from slowness
			s.Rank = failure.Slow
		}
		if f.Has(v.Checker, v.Violation) && !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all
}

// ackedRecords is 0 if the report does not count them.
func ackedRecords(r *checkers.Report) int64 {
	for _, verdict := range r.Verdicts {
		for _, m := range verdict.Measures {
			if verdict.Checker == checkers.Coverage && m.Name == checkers.RowAcked {
				return m.Seen
			}
		}
	}
	return 0
}
