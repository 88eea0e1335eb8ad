package clusters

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
	"strings"
	"sync"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/campaign/internal/swarm"
	"soak/chaos"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/drivers/owner"
	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/kafka/extreme"
	"soak/internal/text/english"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/results"
	"soak/results/again"
	"soak/results/words"
	"soak/servers"
	"soak/workloads/workload"
)

// profileRuns makes the runs of one call of Campaign.Run, and looks after their folders.
type profileRuns struct {
	*Campaign
	ctx     context.Context
	child   child.Runner
	placing sync.Mutex // identify may fetch a release or an image
}

func (p *profileRuns) stopped() bool { return p.ctx.Err() != nil }

// Plan implements runner.
func (p *profileRuns) Plan(j job, offers swarm.Offers) (*scenario.Scenario, time.Duration, error) {
	if p.request.CrashPoints != nil {
		s, expected := p.trying(j.Trials)
		return s, expected, nil
	}
	if j.Catalogue != nil {
		if len(j.Catalogue.Ends)+len(j.Catalogue.Between) == 0 {
			return nil, 0, errors.New("the server has no value to try")
		}
		s, expected := p.trialOf(j.Catalogue.Trial(j.Seed), j.Catalogue.Without)
		return s, expected, nil
	}
	if p.named != nil {
		return p.named, p.expected, nil
	}
	p.server.Offers = offers
	s := swarm.Draw(j.Seed, p.server)
	drawsType := func(kind string) bool { return chaos.Does(kind, chaos.Holding) && chaos.KindOf(kind).Takes("request") }
	if slices.ContainsFunc(s.FaultKinds(), drawsType) {
		s.TriedPairs = j.TriedPairs
	}
	if earlier, err := scenario.Load(p.seedFile(j.Seed)); err == nil { // a repeat has the same scenario
		s.TriedPairs = earlier.TriedPairs
	}
	return s, s.Expected(), nil
}

// surveySeed is the seed of the survey's run.
const surveySeed = 0

// Survey implements runner.
func (p *profileRuns) Survey() (none survey, err error) {
	s, needs, err := p.surveyScenario(p.ctx)
	if err != nil {
		return none, err
	}
	switch {
	case p.request.CrashPoints != nil:
		p.request.Say("watching the server's calls on its files, about %s", needs.Round(time.Second))
	case p.request.Extremes != nil:
		p.request.Say("trying the server with its ordinary settings, and asking for their ranges")
	default:
		p.request.Say("starting the server once, to see what it offers")
	}
	file := filepath.Join(p.child.Out, "survey.yaml")
	made := p.runFile(p.ctx, file, surveySeed, s, needs)
	if made.Folder == nil || made.Report == nil {
		if p.stopped() {
			return none, series.ErrStopped
		}
		return none, made.Err
	}
	report, folder := made.Report.WithoutSettings(), made.Folder
	run, err := folder.Run()
	wouldVanish := p.child.Transient && report.Outcome == checkers.Violated
	switch {
	case p.stopped() && wouldVanish: // the next pod's survey might hold
	case p.stopped():
		err = series.ErrStopped
	case err == nil && !hasSurveyed(run):
		return none, exitcode.Wrap(exitcode.Harness, "starting the server", errors.New(cmp.Or(report.HarnessError, report.Sentence)), "the nodes' logs are in "+folder.Logs())
	}
	var found survey
	if err == nil {
		found, err = p.readSurvey(p.ctx, folder, run, report)
	}
	p.remove(file, nil)
	switch {
	case p.stopped() && found.Violated != "" && wouldVanish:
		return found, nil
	case p.stopped():
		return none, series.ErrStopped
	}
	return found, err
}

// surveyScenario is the run that shows what the campaign can try, and how long it takes.
func (c *Campaign) surveyScenario(ctx context.Context) (s *scenario.Scenario, needs time.Duration, err error) {
	switch {
	case c.request.CrashPoints != nil:
		s, needs = c.learning()
	case c.request.Extremes != nil:
		s, needs = c.trialOf(extreme.Trial{}, nil)
	default:
		if _, s, err = c.place(ctx, swarm.Survey, silent); err == nil {
			needs = s.Expected()
		}
	}
	return s, needs, err
}

// readSurvey takes from that run what it has shown.
func (c *Campaign) readSurvey(ctx context.Context, folder *results.Folder, run *history.Run, report *checkers.Report) (found survey, err error) {
	found = survey{Release: run.Server.Version, Offers: swarm.OffersOf(run)}
	if report.Outcome == checkers.Violated {
		found.Violated = folder.Name()
		found.Findings = judgedResult(folder.Path(), run, report, nil).Findings
		found.Scenario = run.Scenario
	}
	if c.request.CrashPoints != nil {
		found.Calls, err = callsIn(folder)
		found.noteDisk(c.server.Profile, report.Untested)
		return found, err
	}
	setup, _, err := c.place(ctx, swarm.Survey, silent)
	if err != nil {
		return found, err
	}
	offers := func(name servers.ExtraName) bool {
		has, why := setup.Offers(ctx, name, found.Release)
		if why != nil {
			c.request.Say("not drawn: %v", why)
		}
		return has
	}
	if asked := c.request.Extremes; asked != nil {
		found.Extremes, err = asked.catalogueIn(folder)
		if err == nil && !offers(servers.ExtraTiered) {
			found.catalogue().LeaveOut("no tiered storage", extreme.Value.IsTiered)
		}
		return found, err
	}
	found.Offers.Administered = scenario.Administered(*setup.Options(0).Server)
	found.Offers.Tiered, found.Offers.LogDirs, found.Offers.OldLevels = offers(servers.ExtraTiered), offers(servers.ExtraLogDir), offers(servers.ExtraOldLevels)
	found.Offers.DynamicQuorum = offers(servers.ExtraDynamicQuorum)
	c.request.Say("%s has %s", run.Server.Name(), found.Offers)
	return found, nil
}

// hasSurveyed reports whether a survey's run has come to its end.
func hasSurveyed(run *history.Run) bool {
	if run.OnlySearches() {
		return run.Search.Cut == ""
	}
	return again.Whole(run)
}

// callsIn lists the calls that any node of a run has made.
func callsIn(folder *results.Folder) (calls []history.DiskCallSeen, err error) {
	_, err = history.ReadFolder(folder.Path(), history.Handler{Event: func(e *history.Event) error {
		if seen, is := e.Body.(*history.DiskCallSeen); is {
			if c := (history.DiskCallSeen{Call: seen.Call, File: seen.File, During: seen.During}); !slices.Contains(calls, c) {
				calls = append(calls, c)
			}
		}
		return nil
	}})
	return calls, err
}

func faultsIn(folder *results.Folder) (faults []history.Fault, err error) {
	_, err = history.ReadFolder(folder.Path(), history.Handler{Fault: func(f *history.Fault) error {
		faults = append(faults, *f)
		return nil
	}})
	return faults, err
}

// Run implements runner.
func (p *profileRuns) Run(j job) (none Result, err error) {
	p.placing.Lock()
	now, err := p.identify(p.ctx)
	p.placing.Unlock()
	if p.stopped() {
		return none, series.ErrStopped
	}
	if err = cmp.Or(err, p.header.Admit(p.child.Out, now)); err != nil {
		return none, err
	}
	if report, folder := p.uncounted(j); report != nil {
		p.request.Say("seed %d was violated in a run that an interruption kept from the journal", j.Seed)
		return p.result(j, report, folder)
	}
	p.request.Say("%s", jobWords(j))
	ctx, cancel := context.WithTimeout(p.ctx, cmp.Or(j.Within, math.MaxInt64))
	defer cancel()
	switch made := p.runFile(ctx, p.seedFile(j.Seed), j.Seed, j.Scenario, j.Needs); {
	case made.Ending == child.Refused:
		return none, made.Err
	case made.Ending == child.Lost:
		r := unjudgedResult(j.Seed, made.Err)
		if made.Folder != nil { // only its logs can say why
			r.Folder = made.Folder.Name()
		}
		return r, nil
	case made.Folder != nil && made.Report != nil && (made.Ending == child.Judged || made.Report.Outcome != checkers.Inconclusive):
		return p.result(j, made.Report, made.Folder)
	}
	// A server that does not start again makes its run late, so this is no rare way to end.
	if report, folder := p.uncounted(j); report != nil {
		return p.result(j, report, folder)
	}
	if !p.stopped() {
		p.request.Note("the run of seed %d was interrupted, as --time is over; the same command makes it again", j.Seed)
	}
	return none, series.ErrStopped
}

// jobWords say what a run is about to do.
func jobWords(j job) string {
	about := "about " + j.Needs.Round(time.Second).String()
	if j.Repeat > 0 {
		return fmt.Sprintf("seed %d again, %s", j.Seed, about)
	}
	switch n := len(j.Trials); {
	case n == 1:
		return fmt.Sprintf("seed %d, %s: %s", j.Seed, about, j.Trials[0].words())
	case n > 1:
		return fmt.Sprintf("seed %d, %s: %d points, from %s on", j.Seed, about, n, j.Trials[0].words())
	}
	s := j.Scenario
	nodes := words.Plural(int64(s.Nodes), "node")
	if s.Controllers > 0 {
		nodes = words.Plural(int64(s.Nodes), "broker") + " and " + words.Plural(int64(s.Controllers), "controller")
	}
	if s.Search.Extremes {
		return fmt.Sprintf("seed %d, %s: %s; %s, from %s on", j.Seed, about, nodes, s.Search.Words(), s.Search.Steps[0])
	}
	load := english.Join(s.Workloads.Active(), ", ", func(w workload.Configured) string { return w.Name })
	return fmt.Sprintf("seed %d, %s: %s; %s; %s", j.Seed, about, nodes, load, cmp.Or(strings.Join(s.FaultKinds(), ", "), "no faults"))
}

// uncounted finds a violated run of a job's seed that the journal lacks. Another run may well hold.
// It judges runs that were killed before their verdict, unless the user is waiting for the end.
func (p *profileRuns) uncounted(j job) (*checkers.Report, *results.Folder) {
	entries, _ := results.List(p.child.Out) // Tidy reports a folder that cannot be listed
	for _, x := range entries {
		run, err := x.Folder.Run()
		if err != nil || !child.MadeFrom(run, p.seedFile(j.Seed)) || slices.Contains(j.Kept, x.Folder.Name()) {
			continue
		}
		report, _ := x.Folder.Report()
		if report == nil && !p.stopped() && !owner.Alive(run.ID) {
			report = p.judgeKilled(x.Folder)
		}
		if report != nil && report.WithoutSettings().Outcome == checkers.Violated {
			return report, x.Folder
		}
	}
	return nil, nil
}

// judgeKilled returns nil if the folder cannot be judged.
func (p *profileRuns) judgeKilled(f *results.Folder) *checkers.Report {
	if judged, _ := results.Judge(f); judged != nil {
		return judged.Report
	}
	return nil
}

func (p *profileRuns) result(j job, report *checkers.Report, folder *results.Folder) (none Result, err error) {
	run, err := folder.Run()
	if err != nil {
		return none, err
	}
	faults, err := faultsIn(folder)
	if err != nil {
		return none, err
	}
	r := judgedResult(folder.Path(), run, report, faults)
	r.Folder = folder.Name()
	// A profile need not name its server's files, so the digest may have missed a new release.
	another := len(p.request.To) == 0 && r.Release != "" && j.Release != "" && r.Release != j.Release
	wouldVanish := p.child.Transient && r.Outcome == Violated
	if another && !wouldVanish {
		return none, journal.Refuse(p.child.Out, fmt.Sprintf("ran the release %s, and this is %s", j.Release, r.Release))
	}
	return r, nil
}

// runFile runs a scenario from a file of the campaign's folder.
func (p *profileRuns) runFile(ctx context.Context, file string, seed uint64, s *scenario.Scenario, needs time.Duration) child.Result {
	text := fmt.Appendf(nil, "# Written by soak campaign, which removes it unless its run fails.\n%s", s.YAML())
	old, err := runfiles.Read(file)
	_, unreadable := errors.AsType[*hinted.Problem](err)
	if unreadable || err == nil && (sameFile(file, p.request.Scenario) || len(old) > 0 && !bytes.Equal(old, text)) {
		return child.Result{Ending: child.Refused, Err: exitcode.Wrap(exitcode.Usage, "the campaign would overwrite "+file, nil, "move that file, or choose another folder with --out DIR")}
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		return child.Result{Ending: child.Lost, Err: fmt.Errorf("writing the scenario of seed %d: %w", seed, err)}
	}
	return p.child.Do(ctx, p.spec(file, seed), needs, io.Discard)
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

func (p *profileRuns) seedFile(seed uint64) string { return campaign.SeedFile(p.child.Out, seed) }

// Tidy implements runner.
func (p *profileRuns) Tidy(seed uint64, keep []string) { p.remove(p.seedFile(seed), keep) }

// remove takes away the runs that the campaign made from a file, also those that an interruption
// left, and the file with the last of them. Evidence of a violation always stays.
func (p *profileRuns) remove(file string, keep []string) {
	entries, err := results.List(p.child.Out)
	stays := len(keep) > 0
	for _, x := range entries {
		run, unread := x.Folder.Run()
		if unread != nil || !child.MadeFrom(run, file) || slices.Contains(keep, x.Folder.Name()) {
			continue
		}
		if x.Verdict == checkers.Violated.String() && !hasOnlyUnsafeSettings(x.Folder) {
			stays = true
			continue
		}
		err = errors.Join(err, results.Remove(x.Folder))
	}
	if !stays {
		err = errors.Join(err, os.Remove(file))
	}
	if err != nil {
		p.request.Note("%v", err)
	}
}

// hasOnlyUnsafeSettings reports whether a violated run has nothing that is worth its folder.
func hasOnlyUnsafeSettings(f *results.Folder) bool {
	report, _ := f.Report() // a verdict that cannot be read may have more
	return report != nil && report.WithoutSettings().Outcome != checkers.Violated
}
