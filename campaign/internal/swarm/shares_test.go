package swarm

import (
	"reflect"
	"slices"
	"testing"

	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
)

func TestShareGroupsAreDrawnWhereTheyAreOffered(t *testing.T) {
	longtest.Medium(t)
	plain, sharing := kafka(t), kafka(t)
	sharing.Offers.Shares = true
	drawn, aimed := 0, 0
	for seed := range uint64(seeds / 3) {
		s, without := Draw(seed, sharing), Draw(seed, plain)
		if slices.Contains(abilities(without), "share") {
			t.Fatalf("seed %d has share groups on a server without them", seed)
		}
		if !slices.Contains(abilities(s), "share") {
			if !reflect.DeepEqual(s, without) && !slices.Contains(abilities(s), "clients") { // those have a mode for them
				t.Fatalf("seed %d has changed, although it has no share group", seed)
			}
			continue
		}
		if _, err := scenario.Parse("drawn.yaml", s.YAML()); err != nil || s.ClientProtocol != "" || unfit(s, sharing) != "" {
			t.Fatalf("seed %d cannot run: %v %s\n%s", seed, err, unfit(s, sharing), s.YAML())
		}
		if drawn++; slices.Contains(abilities(s), scenario.TargetShareCoordinator) {
			aimed++
		}
	}
	if drawn < seeds/20 || aimed < drawn/10 {
		t.Errorf("%d seeds have a share group, and %d hit its coordinator", drawn, aimed)
	}
}
