package hunt

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"soak/campaign/child"
	"soak/campaign/internal/swarm"
	"soak/campaign/reproduce"
	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/runspec"
	"soak/results"
	"soak/results/huntreport"
	"soak/run"
	"soak/run/launch"
)

// Do makes the run of a task, with its folder in runs.Out. The run is interrupted when ctx ends.
func (s *Server) Do(ctx context.Context, runs child.Runner, t Task) Outcome {
	if t.OnBaseline {
		return s.baseline.doAsBaseline(ctx, runs, t)
	}
	return s.do(ctx, runs, t, runs.Out)
}

// do finds the stored runs of the hunt in dir.
func (s *Server) do(ctx context.Context, runs child.Runner, t Task, dir string) Outcome {
	if t.Part == repeatPart {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, t.Length)
		defer cancel()
	}
	began := time.Now()
	var o Outcome
	switch changed := s.checkUnchanged(ctx); {
	case changed != nil:
		o = without(Refused, changed)
	case t.kind() == probePart:
		o = s.probe(ctx, t)
	case t.kind() == repeatPart:
		o = s.repeat(ctx, runs, t, dir)
	default:
		t.Part = t.kind()
		o = s.run(ctx, runs, t)
	}
	o.Took = time.Since(began)
	o.Build, o.Settings = s.build, s.settings
	o.Unsafe = unionOfSettings(s.unsafe, o.Unsafe) // only an upgrade shows that a setting is dropped
	if ctx.Err() != nil && !o.isJudged() {
		o.Verdict, o.Why, o.Trouble = Interrupted, "", nil
	}
	o.CutShort = ctx.Err() != nil
	return o
}

func without(verdict huntreport.Verdict, why error) Outcome {
	return Outcome{Verdict: verdict, Why: run.OneLine(why)}
}

func (s *Server) run(ctx context.Context, runs child.Runner, t Task) Outcome {
	spec, expected, err := s.specOf(ctx, t, runs.Out)
	if err != nil {
		return without(Refused, err)
	}
	spec.Seed, spec.Label = &t.Seed, s.request.Label
	made := runs.Do(ctx, spec, expected, io.Discard)
	if made.Ending == child.Refused {
		o := without(Refused, made.Err)
		if t.Step != nil && !t.surveys() { // the server may refuse only what this step has drawn
			o.Verdict, o.Blocked = huntreport.Inconclusive, true
		}
		return o
	}
	if made.Folder == nil || made.Report == nil {
		o := without(huntreport.HarnessFailed, made.Err)
		if made.Folder != nil { // only its logs can say why
			o.Folder = made.Folder.Name()
		}
		return o
	}
	o := outcomeOf(made.Folder, made.Report, s.splitsLosses)
	if made.Ending == child.Lost {
		o.Verdict, o.Why = huntreport.HarnessFailed, run.OneLine(made.Err)
	}
	if t.Alone {
		o.Clean = o.isWhole && o.Verdict != huntreport.HarnessFailed && len(o.Findings)+len(o.Anomalies) == 0
	} else if t.Step != nil {
		s.learn(ctx, t, made, &o)
	}
	return o
}

// learn adds what a campaign's planner needs to the outcome of its step.
func (s *Server) learn(ctx context.Context, t Task, made child.Result, o *Outcome) {
	c, err := s.campaign(ctx, t.Part)
	if err == nil {
		o.Learned, err = c.Learn(ctx, *t.Step, made.Folder, made.Report)
	}
	if err != nil && o.Verdict != huntreport.Violated && o.Verdict != huntreport.HarnessFailed {
		o.Verdict, o.Why = huntreport.Inconclusive, run.OneLine(err)
	}
}

// specOf describes a task's run, and says how long that takes on a server that starts at once.
func (s *Server) specOf(ctx context.Context, t Task, dir string) (spec runspec.Spec, expected time.Duration, err error) {
	request := s.request.Request
	var plan *scenario.Scenario
	switch t.Part {
	case nightPart:
		spec = request.Spec()
		spec.Scenario, spec.Round, spec.Shape.Duration = "nightly", nightRound, t.Length
		return spec, t.Length, nil
	case extremesPart, randomPart, pointsPart:
		plan, expected, err = s.scenarioOfStep(ctx, t)
	case familiesPart:
		request, plan, err = s.families(ctx, t.Seed, dir)
	default:
		request, plan, err = s.builtIn(ctx, t)
	}
	if err != nil {
		return spec, 0, err
	}
	plan.MakeOptional()
	// Any server has the known flaws of the protocol, so only Kafka's own bugs are provoked.
	if s.profile.Software == "Kafka" && t.Part != extremesPart && t.Part != pointsPart {
		plan.AvoidKnownBugs = t.Avoid
	}
	spec = request.Spec().Resolved(plan.Name)
	spec.YAML = string(plan.YAML())
	return spec, cmp.Or(expected, plan.ExpectedInAll()), nil
}

func (s *Server) scenarioOfStep(ctx context.Context, t Task) (*scenario.Scenario, time.Duration, error) {
	c, err := s.campaign(ctx, t.Part)
	if err != nil {
		return nil, 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	plan, expected, err := c.ScenarioOf(ctx, *t.Step)
	if err == nil && t.Step.Trial != nil {
		plan.Search.For = min(t.Length, plan.Search.TrialLimit())
	}
	return plan, expected, err
}

var builtInScenarios = map[Part]string{
	searchPart: "search", defaultPart: "full", oldAgePart: "old-age", upgradePart: "upgrade", clientsPart: "clients",
}

// builtIn is the scenario of a part that has a built-in one, and the server that it starts.
func (s *Server) builtIn(ctx context.Context, t Task) (request launch.Request, plan *scenario.Scenario, err error) {
	request = s.request.Request
	if t.Part == upgradePart {
		if request, err = s.upgradeRequest(); err != nil {
			return request, nil, err
		}
	}
	// A single node ages several times as fast, so each other seed has only one.
	worksAlone := len(s.profile.Settings.Copies) > 0 && request.Shape.Nodes == 0 && request.Config == ""
	if t.Part == oldAgePart && worksAlone && t.Seed%2 == 1 {
		request.Shape.Nodes = 1
	}
	if t.Part == upgradePart && t.Seed%2 == 0 { // as an operator does once the new release has proven itself
		request = s.finalizedIfPossible(ctx, request)
	}
	setup, err := s.place(ctx, request, launch.Named(builtInScenarios[t.Part]))
	if err != nil {
		return request, nil, err
	}
	plan = setup.Scenario
	if t.Part == defaultPart {
		plan = swarm.WithCompanionPauses(plan, s.profile)
	}
	plan.Search = scenario.Search{} // the search is a part of its own
	if t.Part == searchPart {
		plan.Search.For, plan.Search.NoRestarts = t.Length, t.Quick
	}
	return request, plan, nil
}

// finalizedIfPossible has an upgrade end with a rise of the feature levels, if the server has any.
func (s *Server) finalizedIfPossible(ctx context.Context, request launch.Request) launch.Request {
	finalized := request
	finalized.Finalize = true
	if _, err := s.place(ctx, finalized, launch.Named("upgrade")); err != nil {
		return request
	}
	return finalized
}

// repeat looks once for the failure of an earlier hunt, as `soak reproduce` does.
func (s *Server) repeat(ctx context.Context, runs child.Runner, t Task, dir string) Outcome {
	sought := t.Repeat
	options := reproduce.Options{Runner: runs, Times: 1, Say: func(string, ...any) {}}
	shownBeside := map[string]bool{}
	if t.Part == comparePart || sought.Cause != "" {
		options.Compare = s.comparisonOf(sought, t.failuresBeside(), shownBeside)
	}
	c, err := s.caseOf(filepath.Join(dir, filepath.Base(sought.Folder)), sought.ID)
	var result *reproduce.Result
	if err == nil {
		result, err = c.Reproduce(ctx, options)
	}
	if err != nil {
		return without(huntreport.Inconclusive, err)
	}
	if len(result.Tries) == 0 {
		return Outcome{Verdict: huntreport.Inconclusive, Why: result.Sentence}
	}
	try := result.Tries[0]
	o := Outcome{Verdict: huntreport.Inconclusive, Why: try.String()}
	if folder, report := takeTry(try.Folder, runs.Out); report != nil {
		o = outcomeOf(folder, report, s.splitsLosses || sought.Cause != "")
	}
	o.Situations, o.Blocked, o.Clean = nil, false, result.Outcome == reproduce.Clean || try.Outcome == reproduce.Clean && result.Proves == ""
	if t.Part == comparePart { // the repeats on the other build show what a clean one proves
		o.Clean, o.NotOffered = try.Outcome == reproduce.Clean, try.NotOffered
		o.ShownBeside = shownBeside
	}
	isSought := func(f huntreport.Finding) bool {
		mayBeNamedNow := sought.Rank == 0 && sought.KnownBug == "" && sought.Checker == checkers.Sequences // see entryOf
		isOnBaseline := t.OnBaseline && mayBeSame(&f, sought)                                              // which must be remembered only for what it has shown
		isNamedNow := mayBeNamedNow && f.ID == sought.ID
		return f.Key() == sought.Key() || isOnBaseline || isNamedNow
	}
	switch {
	case try.Outcome == reproduce.Shown && !slices.ContainsFunc(o.Findings, isSought): // under another name
		again := *sought
		again.Folder = "" // this run has no such name, so it cannot be an example
		o.Findings = append(o.Findings, again)
	case o.Clean && len(o.Findings) == 0: // a part of a run need not cover enough to hold
		o.Verdict, o.Why = huntreport.Holds, ""
	case try.Outcome == reproduce.Clean && !o.Clean:
		o.Why = "a clean repeat proves " + result.Proves
	case !o.Clean:
		o.Why = try.String()
	}
	return o
}

// caseOf is a failure of a stored run, on the server of this hunt.
func (s *Server) caseOf(path, id string) (*reproduce.Case, error) {
	folder, err := results.Open("", path)
	if err != nil {
		return nil, err
	}
	report, err := folder.Report()
	if err != nil {
		return nil, err
	}
	failures := report.Failures()
	at := slices.IndexFunc(failures, func(f checkers.Failure) bool { return f.ID == id })
	if at < 0 {
		return nil, &results.Problem{Msg: path + " has no failure " + id}
	}
	folder, failure, err := reproduce.Round(folder, &failures[at])
	if err != nil {
		return nil, err
	}
	stored, err := folder.Run()
	if err != nil {
		return nil, err
	}
	r := s.request.Request
	if stored.Server != nil && len(stored.Server.To) > 0 {
		if r, err = s.upgradeRequest(); err != nil {
			return nil, err
		}
	}
	if stored.Server != nil && filepath.Base(stored.Server.Config) == loginFile {
		if r, err = s.withLogin(filepath.Dir(path)); err != nil {
			return nil, err
		}
	}
	return reproduce.Open(folder, failure, reproduce.Changes{
		Profile: r.Profile, Config: r.Config, Image: r.Image, Release: r.Release, Driver: r.Driver,
		Set: r.Set, To: r.To, Bugs: append([]string{}, r.Bugs...), Complete: true,
	})
}

// takeTry moves the folder of a try among those of the hunt, where it stays only if it shows
// something new. The report is nil if there is no such folder.
func takeTry(path, dir string) (*results.Folder, *checkers.Report) {
	target := filepath.Join(dir, filepath.Base(path))
	if path == "" || os.Rename(path, target) != nil {
		return nil, nil
	}
	folder, err := results.Open("", target)
	if err != nil {
		return nil, nil
	}
	report, _ := folder.Report() // without one, the try has said what it can
	return folder, report
}
