package clusters

import (
	"cmp"
	"context"
	"errors"
	"time"

	"soak/campaign/internal/swarm"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/results"
)

// This file has the two ends of a Step's run. Its caller makes the run between them.

// ScenarioOf returns what a step runs, and how long that takes on a server that starts at once.
func (c *Campaign) ScenarioOf(ctx context.Context, s Step) (*scenario.Scenario, time.Duration, error) {
	switch {
	case s.Survey:
		return c.surveyScenario(ctx)
	case s.Points != nil:
		plan, expected := c.trying(s.Points)
		return plan, expected, nil
	case s.Trial != nil:
		plan, expected := c.trialOf(*s.Trial, s.Without)
		return plan, expected, nil
	}
	server := c.server
	server.Offers = s.Offers
	plan := swarm.Draw(s.Seed, server)
	return plan, plan.Expected(), nil
}

// Learn reads the run of a step, for a Planner.
func (c *Campaign) Learn(ctx context.Context, s Step, folder *results.Folder, report *checkers.Report) (*Learned, error) {
	run, err := folder.Run()
	if err != nil {
		return nil, err
	}
	if !s.Survey {
		faults, err := faultsIn(folder)
		return &Learned{Entry: entry{Result: new(judgedResult(folder.Path(), run, report, faults))}}, err
	}
	if !hasSurveyed(run) {
		return nil, errors.New(cmp.Or(report.HarnessError, report.Sentence))
	}
	found, err := c.readSurvey(ctx, folder, run, report)
	if err != nil {
		return nil, err
	}
	learned := &Learned{Entry: entry{Survey: &found}}
	if asked := c.request.CrashPoints; asked != nil {
		learned.Kinds = asked.Kinds
	}
	return learned, nil
}
