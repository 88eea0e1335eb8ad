package cli

import (
	"time"

	"soak/campaign/gate"
	"soak/chaos/scenario"
	"soak/run"
)

// runningEnds is what a run on an attached cluster takes after its load: replicas catch up, and
// records are read back.
const runningEnds = 30 * time.Second

// runs checks an entry on a cluster that runs already as its runs will: it looks at the cluster,
// and changes nothing there. It returns the scenario of the load, if the entry names one.
func (g *gateTask) runs(entry *gate.Entry) (_ *scenario.Scenario, err error) {
	r := &entry.Cluster
	if r.NodesFile != "" {
		r.NodesFile = g.besideFile(r.NodesFile)
	}
	if r.CommandConfig != "" {
		r.CommandConfig = g.besideFile(r.CommandConfig)
	}
	s := entry.Spec
	if entry.Load != "" {
		s.Scenario = g.besideFile(entry.Load)
	}
	target, err := targetOf(s)
	if err != nil {
		return nil, err
	}
	if target.Duration == 0 {
		return nil, usage("duration is missing, in the scenario too: where nothing is broken, a run would not end by itself", "duration: 10m")
	}
	entry.Shape.Duration, entry.Expected = target.Duration, target.Duration+runningEnds
	plan, err := run.Prepare(g.stop.ctx, target)
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	silent := *g.env
	silent.quiet = true // each run says the same again
	_, _, err = silent.agree(plan)
	return target.Scenario, err
}
