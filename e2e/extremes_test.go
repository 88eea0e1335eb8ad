package e2e

import (
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
)

// The survey learns the ranges from the broker's refusals, and one trial tries them on three nodes.
func TestLongTheReferenceBrokerSurvivesExtremeSettings(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	r := soak(t, "campaign", "--profile", "black-box", "--driver", "process", "--extremes")
	summary := tail(r.stdout, 1)
	if r.exit != 0 || !strings.Contains(summary, `"outcomes":{"held":`) || !strings.Contains(summary, `"unused":[]`) {
		t.Errorf("exit code %d\n%s\n%s", r.exit, r.stderr, summary)
	}
}
