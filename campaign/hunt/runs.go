package hunt

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"time"

	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/internal/swarm"
	"soak/campaign/suite"
	"soak/chaos/scenario"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/text/exitcode"
	"soak/results/listing"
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
	case t.Group != "":
		o = s.runSuite(ctx, runs, t)
	case t.Part == probePart:
		o = s.probe(ctx, runs, t)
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

func without(verdict listing.Verdict, why error) Outcome {
	return Outcome{Verdict: verdict, Why: run.OneLine(why)}
}

// probe comes first, so it also shows whether the server starts at all.
func (s *Server) probe(ctx context.Context, runs child.Runner, t Task) Outcome {
	spec := s.request.Spec
	spec.Scenario, spec.YAML, spec.Seed, spec.Label = string(probePart), suite.ProbeScenario(), &t.Seed, s.request.Label
	made := runs.Do(ctx, spec, time.Minute, io.Discard)
	o := without(listing.HarnessFailed, cmp.Or(made.Err, errNoProbe))
	if made.Folder != nil && made.Report != nil {
		o = outcomeOf(made.Folder, made.Report)
	} else if made.Folder != nil {
		o.Folder = made.Folder.Name()
	}
	switch {
	case ctx.Err() != nil: // requests that were cut off look like those without a response
		return Outcome{Verdict: Interrupted, Observation: failure.Observation{Folder: o.Folder}}
	case !o.Judged.IsProbe() && len(o.Findings) == 0:
		cause := exitcode.Wrap(exitcode.Harness, "the nodes did not start", errors.New(o.Why), "soak probe --logs DIR keeps their logs")
		o.Trouble = clusters.TroubleOf(cmp.Or(made.Refusal, error(cause)))
	case len(o.Findings) > 0:
		o.Verdict, o.Why = listing.Violated, ""
	case len(o.Gaps) > 0:
		o.Verdict, o.Why = listing.Inconclusive, o.Gaps[0].What
	}
	return o
}

var errNoProbe = errors.New("the probe has no result")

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
			o.Verdict, o.Blocked = listing.Inconclusive, true
		}
		return o
	}
	if made.Folder == nil || made.Report == nil {
		o := without(listing.HarnessFailed, made.Err)
		if made.Folder != nil { // only its logs can say why
			o.Folder = made.Folder.Name()
		}
		return o
	}
	o := outcomeOf(made.Folder, made.Report)
	if made.Ending == child.Lost {
		o.Verdict, o.Why = listing.HarnessFailed, run.OneLine(made.Err)
	}
	if t.Alone {
		o.Clean = o.isWhole && o.Verdict != listing.HarnessFailed && len(o.Findings)+len(o.Stalls) == 0
	} else if t.Step != nil && !t.OnBaseline {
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
	if err != nil && o.Verdict != listing.Violated && o.Verdict != listing.HarnessFailed {
		o.Verdict, o.Why = listing.Inconclusive, run.OneLine(err)
		o.Gaps = append(o.Gaps, failure.Gap{What: o.Why})
	}
}

// specOf describes a task's run, and says how long that takes on a server that starts at once.
func (s *Server) specOf(ctx context.Context, t Task, dir string) (spec runspec.Spec, expected time.Duration, err error) {
	request := s.request.Request
	var plan *scenario.Scenario
	switch t.Part {
	case nightPart:
		spec = request.Spec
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
	spec = request.Resolved(plan.Name)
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
	searchPart: "search", defaultPart: "full", reducedPart: "full", oldAgePart: "old-age", upgradePart: "upgrade",
	clientsPart: "clients", shortPart: "restart-all",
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
	if t.Part == reducedPart {
		plan = t.Reduction.apply(plan)
	}
	if t.Part == clientsPart && s.profile.Software == "Kafka" && !t.Avoid {
		// Soak's profile skips a group's first rebalance, which lasts this long by default. Members
		// that join during it provoke a known bug.
		settings := map[string]string{"group.initial.rebalance.delay.ms": "3000"}
		maps.Copy(settings, plan.Settings)
		plan.Settings = settings
	}
	plan.Search = scenario.Search{} // the search is a part of its own
	if t.Part == searchPart {
		plan.Search.For, plan.Search.NoRestarts = t.Length, t.Quick
		plan.Search.Confirm = t.Confirm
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
