package swarm

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
)

func TestFaultsOfLinksSpanTheRangesOfARealServer(t *testing.T) {
	server := kafka(t)
	server.Kinds = []string{chaos.Pause, chaos.Flapping, chaos.Reset, chaos.Loss}
	server.Asked.SessionTimeout = 6 * time.Second
	var flaps, resets []time.Duration
	var losses []int64
	for seed := range uint64(seeds / 3) {
		for _, f := range Draw(seed, server).Faults {
			switch f.Kind {
			case chaos.Flapping:
				flaps = append(flaps, f.Every)
				if f.For.Fixed < 3*f.Every {
					t.Errorf("seed %d flaps every %s for only %s", seed, f.Every, f.For.Fixed)
				}
			case chaos.Reset:
				resets = append(resets, f.Every)
			case chaos.Loss:
				losses = append(losses, f.PPM)
			}
		}
	}
	if longest := slices.Max(flaps); longest <= server.Asked.SessionTimeout {
		t.Errorf("no flap outlasts the session: the longest takes %s", longest)
	}
	if low, high := slices.Min(resets), slices.Max(resets); low >= 500*time.Millisecond || high > 2*time.Second {
		t.Errorf("resets come every %s to %s", low, high)
	}
	if lightest := slices.Min(losses); lightest != 20_000 {
		t.Errorf("the lightest loss is %d ppm", lightest)
	}
}
