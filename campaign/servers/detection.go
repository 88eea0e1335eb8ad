package servers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/chaos/profiles"
	"soak/internal/exitcode"
	"soak/results"
	"soak/results/again"
)

// Detection says how Detect makes its runs.
type Detection struct {
	Scenario string // the name or file of DetectionOptions.Scenario
	Driver   string
	KeepAll  bool                             // or the folders of runs that found their bug are removed
	Note     func(format string, args ...any) // for what a person should know; may be nil
}

// Detect is campaign.Detect on real clusters of the reference broker. It sets o.Doer. Runs at a
// time disturb each other, so o.Width counts only for a black box, whose bounds are wider.
func Detect(ctx context.Context, runs child.Runner, d Detection, o campaign.DetectionOptions) (*campaign.Detection, error) {
	d.Note = orSilent(d.Note)
	// A run bounds each of its phases. This is for one that hangs.
	limit := 3*o.Scenario.Expected() + 5*time.Minute
	o.Doer = &bugRuns{Detection: d, ctx: ctx, child: runs, limit: limit, blackBox: o.BlackBox}
	if !o.BlackBox || o.Width < 1 {
		o.Width = 1
	}
	progress := o.Progress
	o.Progress = func(p campaign.Progress) {
		if progress != nil {
			progress(p)
		}
		if p.Run.Result != campaign.ResultFound || d.KeepAll {
			return
		}
		folder, err := results.Open(runs.Out, p.Run.Folder)
		if err == nil {
			err = results.Remove(folder)
		}
		if err != nil {
			d.Note("%v", err)
		}
	}
	return campaign.Detect(o)
}

// bugRuns does the jobs of a detection.
type bugRuns struct {
	Detection
	ctx      context.Context
	child    child.Runner
	limit    time.Duration // for one run
	blackBox bool
	mute     atomic.Int32 // runs without a verdict since the last one with one
}

// mostMute is how many runs in a row may end without a verdict before the rest is given up.
const mostMute = 2

// Do does one run. An error says that it was cut short, or that runs do not work here.
func (r *bugRuns) Do(j campaign.Job) (*campaign.Answer, error) {
	words := again.Run(nil, []string{r.Scenario}, r.Driver, j.Seed, j.Bugs)
	if len(j.Bugs) > 0 {
		words = append(words, "--fail-fast")
	}
	if r.blackBox {
		words = append(words, "--profile", profiles.BlackBox)
	}
	ctx, cancel := context.WithTimeout(r.ctx, r.limit)
	defer cancel()
	last, folder, err := r.child.Run(ctx, words, child.Grace, io.Discard)
	switch {
	case r.ctx.Err() != nil && last.Exit != exitcode.Violated:
		return nil, errors.New("the run was interrupted")
	case ctx.Err() != nil && last.Exit != exitcode.Violated:
		err = fmt.Errorf("the run was ended after %s", r.limit)
	}
	if err != nil {
		if r.mute.Add(1) >= mostMute {
			return nil, err
		}
		r.Note("%v", err)
		failed := campaign.Failure{Class: campaign.Class{Checker: campaign.Harness, Kind: "no-verdict"}, Sentence: err.Error()}
		return &campaign.Answer{Seed: j.Seed, Folder: last.Folder, Failures: []campaign.Failure{failed}}, nil
	}
	r.mute.Store(0)
	run, err := folder.Run()
	if err != nil {
		return nil, err
	}
	a := campaign.Judged(run, last.Report)
	a.Folder = last.Folder
	return a, nil
}
