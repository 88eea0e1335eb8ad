package campaign

import (
	"testing"

	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
)

// TestLongEmbeddedScenariosHold: every built-in scenario except nightly holds in the simulator. It
// reaches its minimums, and no checker reports the unmodified broker.
func TestLongEmbeddedScenariosHold(t *testing.T) {
	longtest.Mark(t)
	for _, name := range scenario.Names() {
		if name == "nightly" {
			continue // eight hours
		}
		src, _ := scenario.Source(name)
		a := Simulate(Job{Seed: 1, Scenario: string(src)})
		if a.Error != "" || a.Outcome != "holds" {
			t.Errorf("soak run %s --driver sim --seed 1: %s %s, failures %v, inconclusive %v", name, a.Outcome, a.Error, a.Failures, a.Inconclusive)
		}
	}
}
