package cli

import (
	"cmp"
	"fmt"

	"soak/campaign/pods"
	"soak/chaos/scenario"
	"soak/results/gate"
	"soak/results/narrate"
)

// inPods is `soak gate --on kubernetes`, once the entries are checked.
func (g *gateTask) inPods(f *onFlags, scenarios []*scenario.Scenario) (int, error) {
	files := make([]pods.Scenario, len(scenarios))
	for i, s := range scenarios {
		if s != nil {
			files[i] = pods.Scenario{File: scenarioFile(i, s), YAML: s.YAML()}
		}
	}
	work, err := pods.NewGate(g.plan, files, g.out, g.podOptions(f))
	if err != nil {
		return 0, err
	}
	for _, j := range g.plan.Jobs() {
		if why := pods.Unfit(j); why != "" && j.Number == 1 {
			g.note("%s on %s runs on this machine, after the pods: %s", j.Entry.Scenario, j.Driver, why)
		}
	}
	if f.dryRun {
		return exitHolds, g.printManifest(work.Manifest())
	}
	session, err := g.openJobs(work.Open)
	if g.stop.asked() {
		return g.stop.code(), nil
	}
	if err == nil {
		err = g.makeFolder(scenarios)
	}
	if err != nil {
		return 0, err
	}
	defer g.closeJobs(session)
	g.stop.calm("stopping: the Job is removed, and the gate is judged (a second signal stops at once)")
	return g.run(work.Spread(g.stop.ctx, session, g.returned))
}

// returned prints a line for a run that a pod has made.
func (g *gateTask) returned(j gate.Job, r gate.Returned) {
	if g.quiet {
		return
	}
	words := cmp.Or(r.Lost, r.Trouble)
	if r.Report != nil {
		words = narrate.Headline(r.Report)
	}
	g.print("%s\n", g.style().Text(fmt.Sprintf("%s%s, seed %d: %s", j.Words, attemptWords(j), j.Seed, words)))
}
