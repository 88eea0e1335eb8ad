package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"soak/campaign/gate"
	"soak/campaign/pods"
	"soak/chaos/scenario"
	"soak/results/narrate"
	"soak/run/launch"
	"soak/servers/profiles"
)

// pack is nil unless pods can run the entry's server on the request's driver. Without a release or
// an image, the entry means the build on this machine.
func (g *gateTask) pack(entry *gate.Entry, r launch.Request, source launch.Source) *pods.Packed {
	if !g.on.pods() || g.here[entry] != nil || r.Driver == "docker" || entry.Round > 0 || r.Profile == "" && r.Release == "" {
		return nil
	}
	if r.Release == "" && r.Image == "" && r.Profile != profiles.BlackBox {
		g.here[entry] = errors.New("it names neither a release nor an image")
		return nil
	}
	packed, err := pods.Pack(g.stop.ctx, r, source, g.podOptions(g.on), g.sayOfSetup)
	if err = cmp.Or(err, checkBugs(entry.Bugs)); err != nil {
		g.here[entry] = err
		return nil
	}
	g.servers[entry] = packed.Server
	return packed
}

// neither is the error of an entry that this machine cannot run. If it was meant for pods, their
// reason is the one to act on.
func (g *gateTask) neither(entry *gate.Entry, here error) error {
	if why := g.here[entry]; why != nil && entry.Release+entry.Image != "" {
		return why
	}
	return here
}

// inPods is `soak gate --on kubernetes`, once the entries are checked.
func (g *gateTask) inPods(scenarios []*scenario.Scenario) (int, error) {
	files := make([]pods.Scenario, len(scenarios))
	for i, s := range scenarios {
		if s != nil {
			files[i] = pods.Scenario{File: scenarioFile(i, s), YAML: s.YAML(), Server: g.servers[&g.plan.Entries[i]]}
		}
	}
	work, err := pods.NewGate(g.plan, files, g.out, g.podOptions(g.on))
	if first := &g.plan.Entries[0]; pods.Refused(err) && len(g.servers) == 0 && g.here[first] != nil {
		err = g.at(first, g.here[first])
	}
	if err != nil {
		return 0, err
	}
	if g.on.dryRun {
		g.noteLocalRuns(work)
		return exitHolds, g.printManifest(work, nil)
	}
	session, err := g.openJobs(work.Open)
	if err == nil {
		defer g.closeJobs(session)
		err = g.checkImages(work, session)
	}
	if g.stop.asked() {
		return g.stop.code(), nil
	}
	if err == nil {
		err = g.makeFolder(scenarios)
	}
	if err != nil {
		return 0, err
	}
	g.noteLocalRuns(work)
	g.stop.calm("stopping: the Job is removed, and the gate is judged (a second signal stops at once)")
	return g.run(work.Spread(g.stop.ctx, session, g.returned))
}

// checkImages gives this machine the entries whose servers pods cannot start, unless that leaves
// none to them.
func (g *gateTask) checkImages(work *pods.Gate, session *pods.Session) error {
	refused, err := work.Check(g.stop.ctx, session)
	for _, i := range slices.Sorted(maps.Keys(refused)) {
		entry := &g.plan.Entries[i]
		if g.here[entry] = refused[i]; work.Empty() {
			return g.at(entry, refused[i])
		}
		if _, err := g.starts(entry); err != nil {
			return g.at(entry, err)
		}
	}
	return err
}

func (g *gateTask) noteLocalRuns(work *pods.Gate) {
	for _, j := range g.plan.Jobs() {
		if work.Takes(j) || j.Number > 1 {
			continue
		}
		why := pods.Unfit(j)
		if err := g.here[j.Entry]; err != nil && j.Driver != "docker" {
			why = err.Error()
		}
		g.note("%s on %s runs on this machine, after the pods: %s", j.Entry.Scenario, j.Driver, why)
	}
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
