package coverage

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

func TestARunHoldsWithoutAnIdleFaultButNotWithoutAll(t *testing.T) {
	s := judgetest.FullRun()
	last := s.Faults[len(s.Faults)-1]
	last.Effective = 0
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "was not confirmed")

	last.Idle = true
	judgetest.Wants(t, s.Verdict(Coverage), judge.Holds, "")

	last.Healed = 0
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "was not confirmed")

	for _, f := range s.Faults {
		f.Effective, f.Healed, f.Idle = 0, f.HealAsked+1, true
	}
	judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "faults 0 of 1")
}
