package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"soak/campaign"
	"soak/chaos/docker"
	"soak/cmd/soak/internal/show"
	"soak/results"
	"soak/results/again"
	"soak/run/launch"
)

// detectForReal does the runs on real clusters, one after the other: two at a time would disturb
// each other.
func (e *env) detectForReal(f *selftestFlags, o campaign.DetectionOptions) (*campaign.Detection, error) {
	if _, _, err := launch.ChooseDriver(e.stop.ctx, f.driver, "", e.getenv, docker.Available); err != nil {
		return nil, err
	}
	e.stop.calm("stopping: the current run is healed and judged (a second signal stops at once)")
	// A run bounds each of its phases. This is for one that hangs.
	o.Doer, o.Width = &realRuns{env: e, f: f, limit: 3*o.Scenario.Expected() + 5*time.Minute}, 1
	e.say("%d runs, about %s each; bugs that the scenario cannot show are left out", o.Seeds*(len(o.Bugs)+1), show.Seconds(o.Scenario.Expected().Round(time.Second)))
	o.Progress = func(p campaign.Progress) {
		e.tellBugRun(p)
		if p.Run.Result != campaign.ResultFound || f.keep {
			return
		}
		folders, err := e.open([]string{p.Run.Folder})
		if err == nil {
			err = results.Remove(folders[0])
		}
		if err != nil {
			e.note("%v", err)
		}
	}
	return campaign.Detect(o)
}

// tellBugRun prints a line for a run.
func (e *env) tellBugRun(p campaign.Progress) {
	r := p.Run
	if r.Folder == "" && r.Result == campaign.ResultLacking {
		return // it was not worth a run
	}
	why := ""
	if r.Result == campaign.ResultFound {
		why = fmt.Sprintf(" by %s after %s", r.By[0], show.Seconds(r.At))
	} else if r.Why != "" {
		why = ", " + r.Why
	}
	e.say("%d of %d  %s, seed %d: %s%s", p.Done, p.Of, cmp.Or(p.Bug, "unmodified broker"), r.Seed, r.Result, why)
}

// realRuns does jobs on real clusters, each by a `soak run` in a process of its own.
type realRuns struct {
	env   *env
	f     *selftestFlags
	limit time.Duration // for one run
	mute  int           // runs without a verdict since the last one with one
}

// mostMute is how many runs in a row may end without a verdict before the rest is given up.
const mostMute = 2

// Do does one run. An error says that it was cut short, or that runs do not work here.
func (r *realRuns) Do(j campaign.Job) (*campaign.Answer, error) {
	words := again.Run(nil, []string{r.f.scenario}, r.f.driver, j.Seed, j.Bugs)
	if len(j.Bugs) > 0 {
		words = append(words, "--fail-fast")
	}
	ctx, cancel := context.WithTimeout(r.env.stop.ctx, r.limit)
	defer cancel()
	last, folder, err := r.env.childRun(ctx, words, killAfter, io.Discard)
	switch {
	case r.env.stop.asked() && last.Exit != exitViolated:
		return nil, errors.New("the run was interrupted")
	case ctx.Err() != nil && last.Exit != exitViolated:
		err = fmt.Errorf("the run was ended after %s", r.limit)
	}
	if err != nil {
		if r.mute++; r.mute >= mostMute {
			return nil, err
		}
		r.env.note("%v", err)
		failed := campaign.Failure{Class: campaign.Class{Checker: campaign.Harness, Kind: "no-verdict"}, Sentence: err.Error()}
		return &campaign.Answer{Seed: j.Seed, Folder: last.Folder, Failures: []campaign.Failure{failed}}, nil
	}
	r.mute = 0
	run, err := folder.Run()
	if err != nil {
		return nil, err
	}
	a := campaign.Judged(run, last.Report)
	a.Folder = last.Folder
	return a, nil
}
