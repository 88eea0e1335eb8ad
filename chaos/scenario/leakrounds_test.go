package scenario

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
)

func TestMixedEndsWithNetworkFaultsThatRestartNobody(t *testing.T) {
	for flags, want := range map[Flags]int{{}: 4, {Duration: 10 * time.Minute}: 4, {Intervals: 20}: 0} {
		s, err := Load("mixed")
		if err == nil {
			s, err = s.Resolve(flags)
		}
		if err != nil {
			t.Fatal(err)
		}
		rounds, _ := s.leakRounds(s.Mix)
		drawn := s.Drawn(1)
		if _, err := Parse("drawn.yaml", drawn.YAML()); err != nil || rounds != want {
			t.Fatalf("%+v: %d rounds, want %d; %v", flags, rounds, want, err)
		}
		var healed time.Duration
		for i, f := range drawn.Faults {
			at := f.At.In(s.ElectionInterval)
			inRound := i >= len(drawn.Faults)-2*rounds
			if inRound && (!slices.Contains([]string{chaos.Partition, chaos.Reset}, f.Kind) || !f.Overlap && at < healed+leakRest) {
				t.Errorf("%+v: %s at %s, after a fault that ends at %s", flags, f.Kind, at, healed)
			}
			healed = max(healed, at+f.For.In(s.ElectionInterval))
		}
		if s.Duration > 0 && healed+leakRest > s.Duration {
			t.Errorf("the last round ends at %s of %s", healed, s.Duration)
		}
	}
}
