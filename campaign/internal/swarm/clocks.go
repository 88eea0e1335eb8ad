package swarm

import (
	"time"

	"soak/chaos/scenario"
)

// stepsPerSeed each take stepTime out of the time for faults.
const (
	stepsPerSeed = 2
	stepTime     = 10 * time.Second
)

// steps draws steps of clocks for a third of the seeds. Only these runs pay for the library that
// steps them.
func (d *drawer) steps(r dice) (steps []scenario.Fault) {
	kinds := d.usable(playing(stepsClocks))
	if len(kinds) == 0 || !r.one(3) {
		return nil
	}
	for range stepsPerSeed {
		kind := pick(r, kinds...)
		f := scenario.Fault{Kind: kind, Target: pick(r, d.target(r, kind), scenario.TargetAll), For: scenario.Fixed(stepTime - 2*time.Second)}
		f.DrawStep(r.Rand)
		f.Optional = true // only the run shows whether the server ignores it
		steps = append(steps, f)
	}
	return steps
}

// insertSteps puts them between the episodes, and returns the new end.
func (d *drawer) insertSteps(r dice, steps []scenario.Fault, end time.Duration) time.Duration {
	for _, f := range steps {
		end += d.insert(f, r.Intn(100), end, stepTime)
	}
	return end
}
