package judge

import (
	"fmt"

	"soak/history/kafkabugs"
)

// KnownBugsID is the checker of the bugs that a run has kept its faults away from. A night gives
// its verdict too.
const KnownBugsID = "known-bugs"

const (
	KindAvoidedBug = "avoided-bug" // faults were left out, because a known bug would have harmed data
)

// AvoidedVerdict has one violation for each bug. The run could avoid the faults, but a cluster in
// production cannot.
func AvoidedVerdict(bugs []string) Verdict {
	count := int64(len(bugs))
	v := Verdict{Checker: KnownBugsID, Outcome: Violated}
	v.Totals = Totals{Violations: count, Kinds: map[string]int64{KindAvoidedBug: count}}
	for _, id := range bugs {
		v.Violations = append(v.Violations, Violation{
			Kind:     KindAvoidedBug,
			Place:    WholeRun,
			Sentence: fmt.Sprintf("the run left out faults that would harm data on this server: %s (%s)", kafkabugs.What(id), id),
			Facts:    Facts{Symptom: id, KnownFlaw: id},
		})
	}
	v.Reason = v.Violations[0].Sentence
	return v
}
