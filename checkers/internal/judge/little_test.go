package judge

import (
	"testing"

	"soak/history"
)

func TestOnlyAnAskedWorkloadMustDoEnough(t *testing.T) {
	b := &Base{Shared: &Shared{Run: &history.Run{AskedWorkloads: []string{"keyed"}}}}
	for workload, want := range map[string]Outcome{"keyed": Inconclusive, "admin": NotApplicable} {
		if v := b.TooLittle(Verdict{Outcome: Holds}, workload, "no record"); v.Outcome != want {
			t.Errorf("%s: %s", workload, v.Outcome)
		}
	}
}
