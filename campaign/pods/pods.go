package pods

import (
	"context"

	"soak/campaign"
	"soak/campaign/gate"
)

// Campaign is a simulated campaign in pods.
type Campaign struct {
	on    Options
	seeds *seedRanges
}

// NewCampaign splits o's seeds. With perPod 0, all of the pods that run at a time get some.
func NewCampaign(o campaign.Options, perPod uint64, on Options) (*Campaign, error) {
	seeds, err := splitSeeds(o, perPod, on.Parallelism)
	if err != nil {
		return nil, err
	}
	return &Campaign{on, seeds}, nil
}

// Manifest is the JSON of the Job, or nil if the journal has all seeds. It needs no cluster.
func (c *Campaign) Manifest() ([]byte, error) {
	units, err := c.seeds.units()
	if err != nil || len(units) == 0 {
		return nil, err
	}
	return c.on.manifest(c.seeds.work, units)
}

// Open reaches the cluster, and changes nothing there.
func (c *Campaign) Open(ctx context.Context) (*Session, error) { return c.on.open(ctx, c.seeds.work) }

// Run has the seeds simulated that the journal lacks, and sums all of them up. With an error it
// returns what was done until then, all of which is in the journal.
func (c *Campaign) Run(ctx context.Context, s *Session) (*campaign.Tally, Missing, error) {
	return c.seeds.run(ctx, s.jobs)
}

// Gate is the runs of a gate that pods can make.
type Gate struct {
	on   Options
	runs *gateRuns
}

// NewGate describes a gate whose run folders go into out. scenarios are by entry. It refuses a gate
// that cannot fit its budget.
func NewGate(plan *gate.Plan, scenarios []Scenario, out string, on Options) (*Gate, error) {
	runs, err := splitGate(plan, scenarios, out)
	if err != nil {
		return nil, err
	}
	if err := plan.CheckSpreadBudget(gate.Spread{Takes: runs.fits, Turn: runs.image, Width: on.Parallelism}); err != nil {
		return nil, err
	}
	return &Gate{on, runs}, nil
}

// Manifest is the JSON of the Jobs for the checks and the first attempts. It needs no cluster.
func (g *Gate) Manifest() ([]byte, error) {
	return g.on.manifest(g.runs.work, append(g.runs.units(), g.runs.checkUnits()...))
}

// Takes reports whether a pod makes a run.
func (g *Gate) Takes(j gate.Job) bool { return g.runs.fits(j) }

// Open reaches the cluster, and changes nothing there.
func (g *Gate) Open(ctx context.Context) (*Session, error) { return g.on.open(ctx, g.runs.work) }

// Spread has the session make the runs. returned is called with each run that has come back.
func (g *Gate) Spread(ctx context.Context, s *Session, returned func(gate.Job, gate.Returned)) gate.Spread {
	g.runs.returned = returned
	return g.runs.spread(ctx, s.jobs, g.on.Parallelism)
}
