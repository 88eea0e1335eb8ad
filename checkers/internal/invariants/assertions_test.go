package invariants

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestOneCheckerReportsAFailedAssertion(t *testing.T) {
	for kind, reporter := range map[string]*judge.Entry{
		kindCompactedEarly: Replication, kindMetadataStale: RaftSafety, kindOffsetUnstable: CoordinatorState,
		"": nil, // a hint of an older run
	} {
		s := judgetest.NewStory()
		for range 2 {
			s.Event(0, &history.StepSeen{Of: 1, Topic: orders.Topic, Group: "g", What: "does this", But: "it must not", Breaks: kind})
		}
		for _, e := range []*judge.Entry{Replication, RaftSafety, CoordinatorState} {
			if v := s.Verdict(e); e == reporter {
				judgetest.Wants(t, v, judge.Violated, "n1 does this, though it must not", kind)
			} else {
				judgetest.Wants(t, v, judge.NotApplicable, "")
			}
		}
	}
}
