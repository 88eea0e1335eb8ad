package reproduce

import (
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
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
	if err := c.needConsent(); err != nil {
		return s, err
	}
	return s, leaveSearchOut(&s)
}

// leaveSearchOut also keeps a schedule from naming a second server that nobody has agreed to.
func leaveSearchOut(s *runspec.Spec) error {
	p, err := scenario.Load(s.Scenario)
	if s.YAML != "" {
		p, err = scenario.Parse(s.Scenario, []byte(s.YAML))
	}
	if err != nil || !p.Search.On() {
		return nil // the run says what is wrong with a scenario
	}
	if err := withoutSearch(p); err != nil {
		return err
	}
	s.YAML = string(p.YAML())
	return nil
}
