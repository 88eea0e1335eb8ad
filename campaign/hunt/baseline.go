package hunt

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"soak/campaign/child"
	"soak/campaign/internal/builds"
	"soak/campaign/internal/swarm"
	"soak/chaos/scenario"
	"soak/history"
	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results/listing"
	"soak/run"
	"soak/run/launch"
)

// This file starts the build that a hunt's failures are compared with.

const (
	// baselineFolder has the baseline's runs while they last, so that no later hunt takes one for a
	// run of the hunted server. Each hunt empties it, so its name is none that a user would choose.
	baselineFolder = "soak-baseline-runs"
)

// baselineInfo is what a Plan knows of the baseline without a run.
type baselineInfo struct {
	identity string
	name     string // for people
	// release says which of Kafka's known bugs it has. Its Version is "" until a run has shown it.
	release history.Server
	// hasSameFiles says that only its settings differ.
	hasSameFiles bool
	unsafe       []history.UnsafeSetting
	// listed are its known bugs, if a shard has worked them out.
	listed baselineBugs
}

// baselineBugs are the known bugs of Kafka that the baseline's release has, and those that came
// only with a later release.
type baselineBugs struct{ has, cameLater []string }

func (s *Server) baselineInfo() *baselineInfo {
	b := s.baseline
	if b == nil {
		return nil
	}
	return &baselineInfo{
		identity: b.identity, name: builds.Name(s.request.Profile, s.request.Baseline), hasSameFiles: b.digests.Release == s.digests.Release,
		release: history.Server{Software: b.profile.Software, Version: b.request.Release, MetadataLog: b.profile.MetadataLog},
		unsafe:  b.unsafe,
	}
}

// knownOfBaseline says which known bugs the baseline's release has, and which came later. If its
// version was not given, it comes from the first run that reports one, on the baseline or on a
// build with the same files.
func (p *Plan) knownOfBaseline() (known baselineBugs) {
	if p.baseline == nil {
		return known
	}
	release := p.baseline.release
	for _, run := range p.runs {
		if run.Task.OnBaseline || p.baseline.hasSameFiles {
			release.Version = cmp.Or(release.Version, run.Outcome.Version)
		}
	}
	known.has = slices.Concat(p.baseline.listed.has, idsOf(kafkabugs.Of(&release)))
	known.cameLater = slices.Concat(p.baseline.listed.cameLater, idsOf(kafkabugs.After(&release)))
	return known
}

func idsOf(bugs []kafkabugs.Bug) (ids []string) {
	for _, bug := range bugs {
		ids = append(ids, bug.ID)
	}
	return ids
}

func (s *Server) prepareBaseline(ctx context.Context, say func(format string, args ...any)) error {
	r, err := builds.Baseline(s.request.Request, s.request.Baseline)
	if err == nil {
		s.baseline, _, err = newServer(ctx, Request{Request: r, UpgradeFrom: s.request.UpgradeFrom}, say)
	}
	if err != nil {
		hint := cmp.Or(hinted.Hint(err), "docs/hunt.md shows how to name one")
		return exitcode.Wrap(exitcode.Usage, "--baseline", err, hint)
	}
	if s.baseline.identity == s.identity {
		return &hinted.Problem{
			Msg:  "--baseline names the very build that is hunted: its files, variables and settings are the same",
			Hint: "name an earlier one; if they differ in other files, list those in the profile's needs",
		}
	}
	s.baseline.adapt, err = settingsAdapter(s.request.Request, r)
	return err
}

// topicDefaults are what a server's settings write into each scenario.
func topicDefaults(r launch.Request) (defaults scenario.Defaults, plan *scenario.Scenario, err error) {
	isFirst := true
	setup, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		if isFirst { // later calls find out which topics inherit
			defaults, isFirst = d, false
		}
		return swarm.Probe(d)
	})
	if err != nil {
		return defaults, nil, err
	}
	return defaults, setup.Scenario, nil
}

// settingsAdapter gives a stored scenario the baseline's replicas, minimum ISR and session timeout
// where it has the hunted server's. An unsafe value would otherwise do its harm on both.
func settingsAdapter(hunted, baseline launch.Request) (func(*scenario.Scenario), error) {
	was, wasPlan, err := topicDefaults(hunted)
	if err != nil {
		return nil, err
	}
	now, nowPlan, err := topicDefaults(baseline)
	if err != nil {
		return nil, err
	}
	return func(plan *scenario.Scenario) {
		if plan.SessionTimeout == wasPlan.SessionTimeout {
			plan.SessionTimeout = nowPlan.SessionTimeout
		}
		for i := range plan.Topics {
			replaceDefaults(&plan.Topics[i], plan.Nodes, was, now)
		}
	}, nil
}

func replaceDefaults(t *scenario.Topic, nodes int, was, now scenario.Defaults) {
	const usualMinISR = 2
	replicasOf := func(d scenario.Defaults) int16 { return int16(min(cmp.Or(d.Replication, nodes), nodes)) }
	minISROf := func(d scenario.Defaults) int16 { return min(int16(cmp.Or(d.MinISR, usualMinISR)), t.Replication) }
	if was == now {
		return
	}
	isScaled := was.MinISR > usualMinISR && was.MinISR != now.MinISR // to the run's few nodes
	inheritsMinISR := t.MinInsyncReplicas == minISROf(was) || isScaled
	if t.Replication == replicasOf(was) {
		t.Replication = replicasOf(now)
	}
	if inheritsMinISR {
		t.MinInsyncReplicas = minISROf(now)
	}
	t.MinInsyncReplicas = min(t.MinInsyncReplicas, t.Replication)
}

// doAsBaseline keeps only the folder of a run in which Soak itself has failed.
func (s *Server) doAsBaseline(ctx context.Context, runs child.Runner, t Task) Outcome {
	dir := runs.Out
	runs.Out = filepath.Join(dir, baselineFolder)
	if err := os.MkdirAll(runs.Out, 0o755); err != nil {
		return without(listing.HarnessFailed, err)
	}
	o := s.do(ctx, runs, t, dir)
	if folder := filepath.Join(runs.Out, o.Folder); o.Verdict == listing.HarnessFailed {
		o.Verdict, o.Why = listing.Inconclusive, run.OneLine(fmt.Errorf("%s; see %s", o.Why, folder))
	} else if o.Folder != "" {
		_ = os.RemoveAll(folder) // the next hunt tries again
	}
	o.Folder, o.Situations, o.Clients = "", nil, nil
	for _, findings := range [][]failure.Finding{o.Findings, o.Stalls} {
		for i := range findings {
			findings[i].Folder = ""
		}
	}
	return o
}
