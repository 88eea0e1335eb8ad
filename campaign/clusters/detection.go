package clusters

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/internal/input/runspec"
	"soak/results"
	"soak/servers/profiles"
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
	o.Doer = &bugRuns{Detection: d, ctx: ctx, child: runs, expected: o.Scenario.Expected(), blackBox: o.BlackBox}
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
	expected time.Duration // of one run
	blackBox bool
	mute     atomic.Int32 // runs without a verdict since the last one with one
}

// mostMute is how many runs in a row may end without a verdict before the rest is given up.
const mostMute = 2

// Do does one run. An error says that it was cut short, or that runs do not work here.
func (r *bugRuns) Do(j campaign.Job) (*campaign.Answer, error) {
	s := runspec.Spec{Scenario: r.Scenario, Driver: r.Driver, Seed: &j.Seed, Bugs: j.Bugs, FailFast: len(j.Bugs) > 0}
	if r.blackBox {
		s.Profile = profiles.BlackBox
	}
	made := r.child.Do(r.ctx, s, r.expected, io.Discard)
	if made.Ending == child.Stopped {
		return nil, errors.New("the run was interrupted")
	}
	if made.Ending != child.Judged {
		if r.mute.Add(1) >= mostMute {
			return nil, made.Err
		}
		r.Note("%v", made.Err)
		failed := campaign.Failure{Class: campaign.Class{Checker: campaign.Harness, Kind: "no-verdict"}, Sentence: made.Err.Error()}
		return &campaign.Answer{Seed: j.Seed, Failures: []campaign.Failure{failed}}, nil
	}
	r.mute.Store(0)
	run, err := made.Folder.Run()
	if err != nil {
		return nil, err
	}
	a := campaign.Judged(run, made.Report)
	a.Folder = made.Folder.Path()
	return a, nil
}
