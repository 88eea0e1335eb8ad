package swarm

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/internal/testkit/longtest"
)

func TestStepsOfClocksAreDrawnInEveryShape(t *testing.T) {
	longtest.Medium(t)
	const seeds = 300
	var stepped, repeated int
	var steps []time.Duration
	for seed := range uint64(seeds) {
		before := len(steps)
		for _, f := range Draw(seed, Server{Kinds: []string{chaos.Kill, chaos.ClockJump}}).Faults {
			if f.Kind != chaos.ClockJump {
				continue
			}
			if steps = append(steps, f.By); f.Every > 0 {
				repeated++
			}
		}
		stepped += min(1, len(steps)-before)
		if slices.Contains(Draw(seed, Server{Kinds: []string{chaos.Kill}}).FaultKinds(), chaos.ClockJump) {
			t.Fatalf("seed %d steps a clock that cannot be stepped", seed)
		}
	}
	if stepped < seeds/5 || stepped > seeds/2 || repeated == 0 || repeated == len(steps) {
		t.Errorf("%d of %d seeds have steps; %d of %d steps repeat", stepped, seeds, repeated, len(steps))
	}
	for _, by := range []time.Duration{4 * time.Millisecond, 262144 * time.Millisecond} {
		if !slices.Contains(steps, by) || !slices.Contains(steps, -by) {
			t.Errorf("no step by %s in each direction", by)
		}
	}
}
