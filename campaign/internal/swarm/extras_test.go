package swarm

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
)

func TestExtrasAreDrawnOnlyWhereTheReleaseHasThem(t *testing.T) {
	longtest.Medium(t)
	with, without, seen := kafka(t), kafka(t), map[string]int{}
	with.Offers.Tiered, with.Offers.LogDirs, with.Offers.OldLevels = true, true, true
	extra := func(f scenario.Fault) bool { return chaos.Needs(f.Kind, chaos.SecondLogDir|chaos.FeatureLevels) }
	for seed := range uint64(seeds) {
		if plain := Draw(seed, without); plain.Tiered() || slices.ContainsFunc(plain.Faults, extra) {
			t.Fatalf("seed %d:\n%s", seed, plain.YAML())
		}
		s, err := scenario.Parse("x.yaml", Draw(seed, with).YAML())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if why := unfit(s, with); why != "" {
			t.Fatalf("seed %d: %s\n%s", seed, why, s.YAML())
		}
		if s.Tiered() && s.ReadsTiers() {
			seen["tiered"]++
		}
		if sized := s.Topics[len(s.Topics)-1]; sized.RetentionBytes > 0 {
			seen["sized"]++
			if length := time.Duration(s.Intervals) * interval; !sized.Info(nil).Tiered || !s.ReadsTiers() || length < steady+sizedWatched {
				t.Fatalf("seed %d:\n%s", seed, s.YAML())
			}
		}
		for i, f := range s.Faults {
			if !extra(f) {
				continue
			}
			if seen[f.Kind]++; f.Overlap || i+1 < len(s.Faults) && (s.Faults[i+1].Overlap || s.Faults[i+1].At.Fixed <= f.At.Fixed) {
				t.Fatalf("seed %d: %s is not alone\n%s", seed, f.Kind, s.YAML())
			}
		}
	}
	if seen["sized"] < seen["tiered"]/10 || seen["sized"] > seen["tiered"]/2 {
		t.Errorf("%d of %d tiered seeds have retention by size", seen["sized"], seen["tiered"])
	}
	for _, name := range []string{"tiered", chaos.LogDirFailure, chaos.RaiseFeatures} {
		if seen[name] < seeds/20 || seen[name] > seeds/2 {
			t.Errorf("%s: in %d of %d seeds", name, seen[name], seeds)
		}
	}
}
