package coverage

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

// A Kafka broker did not start within three tries. No checker judged the time after its kill, and
// the run held.
func TestAFaultMustBeSeenToEnd(t *testing.T) {
	other := judgetest.AttachedRun()
	other.Faults[0].Kind, other.Faults[0].Observed = "kill", false
	for name, s := range map[string]*judgetest.Story{"reference broker": judgetest.FullRun(), "other server": other} {
		t.Run(name, func(t *testing.T) {
			judgetest.Wants(t, s.Verdict(Coverage), judge.Holds, "")
			last := s.Faults[len(s.Faults)-1]
			last.Healed, last.Error = 0, "n1 did not start"
			judgetest.Wants(t, s.Verdict(Coverage), judge.Inconclusive, "not seen to recover from fault")
		})
	}
}
