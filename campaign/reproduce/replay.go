package reproduce

import (
	"soak/internal/runspec"
	"soak/results"
	"soak/results/again"
)

// Replay reads what repeats a run's schedule on a real cluster, whatever its verdict. It starts
// nothing. The caller gets consent, and then makes the run of Spec.
func Replay(folder *results.Folder, changes Changes) (*Case, error) {
	return open(&Case{folder: folder, changes: changes, replay: true})
}

// Spec describes the run that repeats a Replay. A schedule that ended early has times that the end
// cut off, so such a run gets its scenario again.
func (c *Case) Spec() (runspec.Spec, error) {
	s := c.spec
	s.Scenario, s.Seed = c.folder.Schedule(), &c.run.Seed
	if c.run.Server != nil && !again.Whole(c.run) {
		s.YAML = c.run.ScenarioYAML
	}
	return s, c.needConsent()
}
