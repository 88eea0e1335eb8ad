package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/campaign/servers"
	"soak/campaign/swarm"
	"soak/chaos/owner"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/internal/version"
	"soak/results"
	"soak/results/again"
	"soak/run/launch"
)

// profileRuns makes the runs of a campaign on a profile, each by a `soak run` in a process of its
// own. That process removes its cluster even if this one is killed.
type profileRuns struct {
	*env
	request launch.Request // with the chosen driver and image
	source  launch.Source
	header  servers.Header
	release string // that earlier runs had; "": unknown

	asked    string             // the scenario, as the command named it
	named    *scenario.Scenario // nil: each seed draws its own for server
	expected time.Duration      // of named, on this server
	server   swarm.Server
}

// newProfileRuns checks all that can be checked without a cluster.
func (e *env) newProfileRuns(request launch.Request, named string) (*profileRuns, error) {
	p := &profileRuns{env: e, request: request, source: launch.Named(named), asked: named}
	first := p.source
	if named == "" {
		p.source, p.server.Asked, p.request.Shape.Duration = swarm.Survey, request.Shape, 0
		first = func(d scenario.Defaults) (*scenario.Scenario, error) {
			p.server.Defaults = d
			return swarm.Probe(d)
		}
	}
	setup, loaded, err := p.place(first, e.say)
	if err != nil {
		return nil, err
	}
	p.request.Driver, p.request.Image = setup.Driver, setup.Image
	o := setup.Options(0)
	p.server.Profile, p.server.Kinds = *o.Server, setup.Scenario.FaultKinds()
	p.server.Asked.SessionTimeout, p.server.ReplicaLag = loaded.SessionTimeout, time.Duration(o.Called.ReplicaLag)
	if named != "" {
		p.named, p.expected = loaded, o.Plan.Expected()
	}
	e.say("campaign of the profile %s on %s (%s)", o.Server.Name, setup.Driver, setup.Why)
	p.header, err = p.identify()
	return p, err
}

// place also returns the scenario as it was before it was adapted: each run adapts it again.
func (p *profileRuns) place(source launch.Source, say func(string, ...any)) (setup *launch.Setup, loaded *scenario.Scenario, err error) {
	if setup, err = p.request.Load(source); err != nil {
		return nil, nil, err
	}
	loaded, setup.Getenv, setup.Logf = setup.Scenario, p.getenv, say
	return setup, loaded, setup.Place(p.stop.ctx)
}

// identify reads the server's files, the settings and the scenario as they are now.
func (p *profileRuns) identify() (h servers.Header, err error) {
	setup, loaded, err := p.place(p.source, silent)
	if err != nil {
		return h, err
	}
	sums, err := setup.Digests(p.stop.ctx)
	info := version.Get()
	h = servers.Header{
		Version: info.Version, Commit: info.Commit, Scenario: servers.Drawn, Profile: setup.Options(0).Server.Name, Driver: setup.Driver,
		ProfileSum: sums.Profile, ReleaseSum: sums.Release, SettingsSum: sums.Settings, Flags: shapingFlags(setup),
	}
	if p.named != nil {
		h.Scenario = string(loaded.YAML())
	} else if d := p.server.Asked.Duration; d > 0 {
		h.Flags["duration"] = d.String()
	}
	return h, err
}

// shapingFlags are the flags that change what is run, and that no digest covers.
func shapingFlags(s *launch.Setup) map[string]string {
	flags := map[string]string{}
	add := func(name string, given bool, value string) {
		if given {
			flags[name] = value
		}
	}
	called := s.Options(0).Called // its paths are absolute
	add("set", len(called.Set) > 0, scenario.SettingWords(called.Set))
	add("to", len(called.To) > 0, scenario.SettingWords(called.To))
	add("back", s.Back, "true")
	add("client", s.Shape.Client != "", string(s.Shape.Client))
	add("client-protocol", s.Shape.ClientProtocol != "", s.Shape.ClientProtocol)
	add("nodes", s.Shape.Nodes > 0, fmt.Sprint(s.Shape.Nodes))
	add("session-timeout", s.Shape.SessionTimeout > 0, s.Shape.SessionTimeout.String())
	return flags
}

// Plan implements realcampaign.Runner.
func (p *profileRuns) Plan(seed uint64, offers swarm.Offers) (*scenario.Scenario, time.Duration, error) {
	if p.named != nil {
		return p.named, p.expected, nil
	}
	p.server.Offers = offers
	s := swarm.Draw(seed, p.server)
	return s, s.Expected(), nil
}

// surveySeed is the seed of the survey's run.
const surveySeed = 0

// Survey implements realcampaign.Runner.
func (p *profileRuns) Survey() (none servers.Survey, err error) {
	p.say("starting the server once, to see what it offers")
	_, s, err := p.place(swarm.Survey, silent)
	if err != nil {
		return none, err
	}
	file := filepath.Join(p.out, "survey.yaml")
	report, folder, err := p.child(p.stop.ctx, file, surveySeed, s, s.Expected())
	if err != nil && p.stop.asked() {
		return none, servers.ErrStopped
	}
	if err != nil {
		return none, err
	}
	run, err := folder.Run()
	switch {
	case p.stop.asked():
		err = servers.ErrStopped
	case err == nil && !again.Whole(run):
		return none, harness("starting the server", errors.New(cmp.Or(report.HarnessError, report.Sentence)), "the nodes' logs are in "+folder.Logs())
	}
	p.remove(file, nil)
	if err != nil {
		return none, err
	}
	survey := servers.Survey{Release: run.Server.Version, Offers: swarm.OffersOf(run)}
	if report.Outcome == checkers.Violated {
		survey.Violated = folder.Name()
	}
	p.say("%s has %s", run.Server.Name(), survey.Offers)
	p.release = survey.Release
	return survey, nil
}

// Run implements realcampaign.Runner.
func (p *profileRuns) Run(j servers.Job) (none servers.Result, err error) {
	now, err := p.identify()
	if p.stop.asked() {
		return none, servers.ErrStopped
	}
	if err = cmp.Or(err, p.header.Admit(p.out, now)); err != nil {
		return none, err
	}
	if report, folder := p.uncounted(j); report != nil {
		p.say("seed %d was violated in a run that an interruption kept from the journal", j.Seed)
		return p.result(report, folder)
	}
	p.say("%s", jobWords(j))
	ctx, cancel := context.WithTimeout(p.stop.ctx, cmp.Or(j.Within, math.MaxInt64))
	defer cancel()
	report, folder, err := p.child(ctx, p.seedFile(j.Seed), j.Seed, j.Scenario, j.Needs)
	// A server that does not start again makes its run late, so this is no rare way to end.
	if report == nil {
		if report, folder := p.uncounted(j); report != nil {
			return p.result(report, folder)
		}
	}
	switch refused, _ := errors.AsType[*failure](err); {
	case ctx.Err() != nil && (report == nil || report.Outcome == checkers.Inconclusive):
		if !p.stop.asked() {
			p.note("the run of seed %d was interrupted, as --time is over; the same command makes it again", j.Seed)
		}
		return none, servers.ErrStopped
	case refused != nil && refused.code == exitUsage: // the next ones would fail in the same way
		return none, err
	case err != nil:
		r := servers.Unjudged(j.Seed, err)
		r.Folder = p.unjudged(j)
		return r, nil
	}
	return p.result(report, folder)
}

// unjudged names the folder of a run that gave no verdict: only its logs can say why.
func (p *profileRuns) unjudged(j servers.Job) (newest string) {
	entries, _ := results.List(p.out) // Tidy reports a folder that cannot be listed
	for _, x := range entries {
		if run, err := x.Folder.Run(); err == nil && madeFrom(run, p.seedFile(j.Seed)) && !slices.Contains(j.Kept, x.Folder.Name()) {
			newest = max(newest, x.Folder.Name())
		}
	}
	return newest
}

// uncounted finds a violated run of a job's seed that the journal lacks. Another run may well hold.
// It judges runs that were killed before their verdict, unless the user is waiting for the end.
func (p *profileRuns) uncounted(j servers.Job) (*checkers.Report, *results.Folder) {
	entries, _ := results.List(p.out) // Tidy reports a folder that cannot be listed
	for _, x := range entries {
		run, err := x.Folder.Run()
		if err != nil || !madeFrom(run, p.seedFile(j.Seed)) || slices.Contains(j.Kept, x.Folder.Name()) {
			continue
		}
		report, _ := x.Folder.Report()
		if report == nil && !p.stop.asked() && !owner.Alive(run.ID) {
			report = p.judgeKilled(x.Folder)
		}
		if report != nil && report.Outcome == checkers.Violated {
			return report, x.Folder
		}
	}
	return nil, nil
}

// judgeKilled returns nil if the folder cannot be judged.
func (p *profileRuns) judgeKilled(f *results.Folder) *checkers.Report {
	defer within(p.getenv, judgingMemory)()
	if judged, _ := results.Judge(f); judged != nil {
		return judged.Report
	}
	return nil
}

func (p *profileRuns) result(report *checkers.Report, folder *results.Folder) (none servers.Result, err error) {
	run, err := folder.Run()
	if err != nil {
		return none, err
	}
	var faults []history.Fault
	if _, err := history.ReadFolder(folder.Path(), history.Handler{Fault: func(f *history.Fault) error {
		faults = append(faults, *f)
		return nil
	}}); err != nil {
		return none, err
	}
	r := servers.Judged(run, report, faults)
	r.Folder = folder.Name()
	// A profile need not name its server's files, so the digest may have missed a new release.
	if len(p.request.To) == 0 && r.Release != "" && p.release != "" && r.Release != p.release {
		return none, servers.Refusal(p.out, fmt.Sprintf("ran the release %s, and this is %s", p.release, r.Release))
	}
	return r, nil
}

// child runs a scenario from a file of the campaign's folder.
func (p *profileRuns) child(ctx context.Context, file string, seed uint64, s *scenario.Scenario, needs time.Duration) (*checkers.Report, *results.Folder, error) {
	text := fmt.Appendf(nil, "# Written by soak campaign, which removes it unless its run fails.\n%s", s.YAML())
	if old, err := os.ReadFile(file); err == nil && (sameFile(file, p.asked) || len(old) > 0 && !bytes.Equal(old, text)) {
		return nil, nil, usage("the campaign would overwrite "+file, "move that file, or choose another folder with --out DIR")
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return nil, nil, fmt.Errorf("writing the scenario of seed %d: %w", seed, err)
	}
	// A run bounds each of its phases. This is for one that hangs.
	ctx, cancel := context.WithTimeout(ctx, 3*needs+10*time.Minute)
	defer cancel()
	last, folder, err := p.childRun(ctx, p.command(nil, file, seed, p.request), killAfter, io.Discard)
	if err != nil {
		return nil, nil, err
	}
	return last.Report, folder, nil
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

func (p *profileRuns) command(program []string, file string, seed uint64, r launch.Request) []string {
	return append(again.Run(program, []string{file}, r.Driver, seed, nil), serverFlags(r)...)
}

// reproduce is the command of a seed's run, with the settings as its folder has kept them.
func (p *profileRuns) reproduce(seed uint64, folder string) []string {
	r := p.request
	if r.Config != "" && folder != "" {
		r.Config = filepath.Join(p.out, folder, again.Settings)
	}
	return p.command(p.program(), p.seedFile(seed), seed, r)
}

func (p *profileRuns) seedFile(seed uint64) string { return seedFileIn(p.out, seed) }

// Tidy implements realcampaign.Runner.
func (p *profileRuns) Tidy(seed uint64, keep []string) { p.remove(p.seedFile(seed), keep) }

// remove takes away the runs that the campaign made from a file, also those that an interruption
// left, and the file with the last of them. Evidence of a violation always stays.
func (p *profileRuns) remove(file string, keep []string) {
	entries, err := results.List(p.out)
	stays := len(keep) > 0
	for _, x := range entries {
		run, unread := x.Folder.Run()
		if unread != nil || !madeFrom(run, file) || slices.Contains(keep, x.Folder.Name()) {
			continue
		}
		if x.Verdict == checkers.Violated.String() {
			stays = true
			continue
		}
		err = errors.Join(err, results.Remove(x.Folder))
	}
	if !stays {
		err = errors.Join(err, os.Remove(file))
	}
	if err != nil {
		p.note("%v", err)
	}
}

// madeFrom tells the campaign's own runs from others in the same folder. Their commands end as
// childRun has them end.
func madeFrom(run *history.Run, file string) bool {
	c := run.Command
	return len(c) > 5 && filepath.Base(c[2]) == filepath.Base(file) && c[len(c)-3] == "--out" && c[len(c)-1] == "--json"
}
