package observe

import (
	"maps"
	"slices"

	"soak/checkers"
	"soak/history/failure"
)

// signaturesOf lists the signatures (checker, kind and place) of a failure's violations. A verdict
// keeps only some violations, and drops the rest. If it has dropped some of a kind that is not
// listed, they may belong to the failure too, so a signature without a kind stands for them.
func signaturesOf(r *checkers.Report, f *checkers.Failure) (all []failure.Signature) {
	for i := range r.Verdicts {
		verdict := &r.Verdicts[i]
		if !slices.Contains(f.Checkers, verdict.Checker) {
			continue
		}
		dropped := droppedByKind(verdict)
		droppedOfOtherKinds := verdict.Unkept()
		isSubtracted := map[string]bool{} // signatures can share a kind, which is subtracted once
		for _, s := range keptSignatures(verdict, f) {
			s.HasMore = dropped[s.Kind] > 0
			if s.HasMore && !isSubtracted[s.Kind] {
				droppedOfOtherKinds -= dropped[s.Kind]
				isSubtracted[s.Kind] = true
			}
			all = append(all, s)
		}
		if droppedOfOtherKinds > 0 {
			all = append(all, failure.Signature{Checker: verdict.Checker, HasMore: true})
		}
	}
	return all
}

// droppedByKind returns, for each kind, how many violations a verdict has counted but not kept.
func droppedByKind(verdict *checkers.Verdict) map[string]int64 {
	dropped := map[string]int64{}
	maps.Copy(dropped, verdict.Totals.Kinds)
	for i := range verdict.Violations {
		dropped[verdict.Violations[i].Kind]--
	}
	return dropped
}

// keptSignatures lists the distinct signatures of those violations in a verdict that belong to f.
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

// ackedRecords returns how many records the server acknowledged in the run; 0 if the report does
// not count them.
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
