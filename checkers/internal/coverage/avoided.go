package coverage

import (
	"fmt"

	"soak/checkers/internal/judge"
	"soak/history/kafkabugs"
)

// KnownBugsID is the checker of the bugs that a run has kept its faults away from.
const KnownBugsID = "known-bugs"

const kindAvoidedBug = "avoided-bug" // faults were left out, because a known bug would have harmed data

// KnownBugs is a line of the table of checkers.
var KnownBugs = &judge.Entry{
	Info: judge.Info{
		ID: KnownBugsID, Family: KnownBugsID,
		Short: "no known bug would harm data",
		What:  "a run must not have to leave out a fault because a known bug would then lose or corrupt data",
	},
	Needs: judge.OfAvoidedBugs,
	Kinds: judge.Kinds{kindAvoidedBug: "symptom known_flaw"},
	New:   func(b judge.Base) judge.Checker { return &knownBugs{b} },
}

type knownBugs struct{ judge.Base }

func (c *knownBugs) Finish() judge.Verdict { return AvoidedVerdict(c.Run.AvoidedBugs) }

// AvoidedVerdict has one violation for each bug. The run could avoid the faults, but a cluster in
// production cannot.
func AvoidedVerdict(bugs []string) judge.Verdict {
	count := int64(len(bugs))
	v := judge.Verdict{Checker: KnownBugsID, Outcome: judge.Violated}
	v.Totals = judge.Totals{Violations: count, Kinds: map[string]int64{kindAvoidedBug: count}}
	for _, id := range bugs {
		v.Violations = append(v.Violations, judge.Violation{
			Kind:     kindAvoidedBug,
			Place:    judge.WholeRun,
			Sentence: fmt.Sprintf("the run left out faults that would harm data on this server: %s (%s)", kafkabugs.What(id), id),
			Facts:    judge.Facts{Symptom: id, KnownFlaw: id},
		})
	}
	v.Reason = v.Violations[0].Sentence
	return v
}
