package reproduce

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"soak/campaign/internal/excerpt"
	"soak/chaos/scenario"
	"soak/internal/input/night"
	"soak/internal/input/runfiles"
	"soak/internal/input/runspec"
	"soak/internal/version"
	"soak/results/track"
	"soak/results/words"
)

// Result is what the tries have shown.
type Result struct {
	Failure  string  `json:"failure"`
	Outcome  Outcome `json:"outcome"`
	Sentence string  `json:"sentence"`
	Proves   string  `json:"proves,omitempty"` // what the clean runs are worth
	Scenario string  `json:"scenario"`         // which one ran, in words
	Tries    []Try   `json:"tries"`
}

func (r *Result) count(o Outcome) (n int) {
	for _, t := range r.Tries {
		if t.Outcome == o {
			n++
		}
	}
	return n
}

// Example is the first try with the result's outcome, or with another one that is not clean.
func (r *Result) Example() Try {
	for _, o := range []Outcome{r.Outcome, Undecided} {
		if i := slices.IndexFunc(r.Tries, func(t Try) bool { return t.Outcome == o }); i >= 0 {
			return r.Tries[i]
		}
	}
	return Try{}
}

// choice is the scenario that the tries run.
type choice struct {
	plan *scenario.Scenario // nil for an application
	key  string             // in the file of rates
	what string
}

const (
	whole  = "whole"
	window = "window"

	longRun      = 10 * time.Minute
	windowLength = 3 * time.Minute
)

// choose takes the shrunk scenario if there is one, and of a long run the time before its failure.
func (c *Case) choose(o Options) (choice, error) {
	if c.spec.App.Given() {
		return choice{nil, whole, "the application's test"}, nil
	}
	if night.In(c.folder.Path()) {
		return c.chooseNight()
	}
	if f := c.finding(); f != nil {
		return c.chooseSteps(f, o)
	}
	mayShrink := !o.Whole && (o.Compare == nil || o.Compare.MayShrink)
	if text, err := runfiles.Read(c.shrunkFile()); err == nil && mayShrink {
		key := digest(string(text))
		if known, _ := c.rateOf(key); known.shown > 0 {
			p, err := scenario.Parse(c.shrunkFile(), text)
			return choice{p, key, "the shrunk scenario"}, err
		}
		o.Say("%s is left aside: in this form it has not shown the failure on this kind of cluster", c.shrunkFile())
	}
	if c.exact() {
		p, err := c.planned()
		return choice{p, whole, "the run's scenario"}, err
	}
	p, err := c.executed()
	if err == nil && o.Compare != nil && o.Compare.OnlyExcerpt {
		return choice{c.excerpts(p).Likeliest(), window, "the faults that came with the failure"}, nil
	}
	if err == nil && !o.Whole && excerpt.Length(p) > longRun {
		return choice{c.excerpts(p).Before(windowLength), window, "the last minutes before the failure"}, nil
	}
	if c.isRound() && !o.Whole { // like a window, it proves nothing until it has shown the failure
		return choice{p, window, "the round alone"}, err
	}
	return choice{p, whole, "the run's schedule"}, err
}

func size(p *scenario.Scenario) string {
	if n := len(p.Search.Steps); n > 0 && !p.Search.Extremes {
		return words.Plural(int64(n), "step")
	}
	if p.OnlySearches() {
		return p.Search.Words()
	}
	return fmt.Sprintf("%s and %d s", words.Plural(int64(len(p.Faults)), "fault"), excerpt.Length(p).Round(time.Second)/time.Second)
}

// search is a Reproduce under way.
type search struct {
	Result
	o         Options
	key       string
	known     rate
	wanted    int  // clean runs
	exact     bool // the first try is the stored simulation
	sameBuild bool
	redrawn   bool // see Case.redraws
}

// redraws reports whether the tries draw from the seed of a run that another build of Soak made.
// They may then get other rounds, or another search. A comparison counts its searches itself.
func (c *Case) redraws(key string, o Options) bool {
	searches := c.finding() != nil && key == whole && o.Compare == nil
	if c.night == nil && !searches {
		return false
	}
	if v := version.Get(); c.run.Version != v.Version || c.run.Commit != v.Commit {
		return true
	}
	ranOwnProgram := c.run.Server == nil && c.run.Driver != "docker" // else it may be an image's checksum
	return ranOwnProgram && c.run.Checksum != runspec.OwnChecksum()
}

// Reproduce tries until the failure is decided. When ctx ends, it returns what the tries so far
// show.
func (c *Case) Reproduce(ctx context.Context, o Options) (*Result, error) {
	if err := c.needConsent(); err != nil {
		return nil, err
	}
	chosen, err := c.choose(o)
	if err != nil {
		return nil, err
	}
	if o.Compare != nil && o.Compare.Adapt != nil && chosen.plan != nil {
		o.Compare.Adapt(chosen.plan)
	}
	if o.Compare != nil && chosen.key != whole {
		o.Compare = &Comparison{Counts: o.Compare.Counts, OnlyExcerpt: o.Compare.OnlyExcerpt}
	}
	checksum, err := c.prepare(ctx, chosen.plan, &o)
	if err != nil {
		return nil, err
	}
	s := &search{Result: Result{Failure: c.failure.ID, Scenario: chosen.what}, o: o, key: chosen.key, wanted: o.Times}
	s.known, c.roots = c.rateOf(s.key)
	s.exact, s.sameBuild = c.exact() && s.key == whole, checksum != "" && checksum == c.run.Checksum && !c.altered && !c.exact()
	s.redrawn = c.redraws(s.key, o)
	if o.Times == 0 {
		s.wanted = s.known.tries()
	}
	if o.Times == 0 && s.key == steps && s.known.runs == 0 {
		s.wanted = triesOfSteps
	}
	if o.Times == 0 && c.night != nil {
		s.wanted = 1
	}
	if chosen.plan != nil && c.night == nil {
		s.Scenario += ", " + size(chosen.plan)
	}
	o.Say("%s; up to %s", s.Scenario, words.Plural(int64(s.wanted), "run"))
	for n := s.more(); n > 0 && err == nil; n = s.more() {
		err = c.round(ctx, s, chosen.plan, min(n, max(1, o.Jobs)))
	}
	if err != nil && ctx.Err() == nil && s.count(Shown) == 0 {
		return nil, err
	}
	s.conclude(err != nil)
	if measured := s.measured(); measured.Runs > 0 {
		if err := c.record(measured); err != nil {
			o.Say("the rate is not kept: %v", err)
		}
	}
	return &s.Result, nil
}

// measured is what the tries add to the rate. Only a build with the failure counts, and a checksum
// may not cover the fix: so misses do not count in a bisection, or against a rate that rules them
// out.
func (s *search) measured() series {
	shown, clean := s.count(Shown), s.count(Clean)
	if s.o.Compare != nil || s.redrawn {
		return series{}
	}
	if shown == 0 && (!s.sameBuild || s.o.First || s.known.rulesOut(clean)) {
		return series{}
	}
	if s.exact && s.Tries[0].Outcome == Shown { // that is the stored run once more
		shown--
	}
	return series{Scenario: s.key, Shown: shown, Runs: shown + clean}
}

// round makes n tries at once, and keeps the folder of the first with each outcome.
func (c *Case) round(ctx context.Context, s *search, p *scenario.Scenario, n int) error {
	tries, errs := make([]Try, n), make([]error, n)
	var g errgroup.Group
	for i := range tries {
		seed := c.run.Seed
		if s.key != whole || s.exact { // a rate holds for any seed, and a simulation would only repeat itself
			seed += uint64(len(s.Tries) + i)
		}
		g.Go(func() error { tries[i], errs[i] = c.try(ctx, p, seed, s.o); return errs[i] })
	}
	err := g.Wait()
	for i, t := range tries {
		if errs[i] != nil {
			continue
		}
		if s.count(t.Outcome) > 0 {
			c.discard(&t)
		}
		s.Tries = append(s.Tries, t)
		s.o.Say("run %d: %s", len(s.Tries), t)
	}
	return err
}

// spareTries may replace those without a verdict, or with another failure.
const spareTries = 2

// more is how many tries are still needed.
func (s *search) more() int {
	clean := s.count(Clean)
	switch {
	case s.count(Shown) > 0 && (s.o.Times == 0 || s.o.First):
		return 0
	case s.o.Times > 0:
		return s.wanted - len(s.Tries)
	case len(s.Tries)-clean > spareTries || s.count(Other) == spareTries:
		return 0
	}
	return s.wanted - clean
}

func (s *search) conclude(stopped bool) {
	of := func(o Outcome) string {
		return fmt.Sprintf("%d of %s", s.count(o), words.Plural(int64(len(s.Tries)), "run"))
	}
	clean, enough := s.count(Clean), s.wanted
	if s.o.Times > 0 {
		enough = min(s.known.tries(), s.wanted)
	}
	switch s.Outcome = Undecided; {
	case s.count(Shown) > 0:
		s.Outcome, s.Sentence = Shown, "the same failure in "+of(Shown)
	case s.count(Other) > 0:
		s.Outcome, s.Sentence = Other, "another failure, which may hide it, in "+of(Other)
	case stopped:
		s.Sentence = "stopped after " + words.Plural(int64(clean), "clean run")
	case clean < enough:
		s.Sentence = "no verdict in " + of(Undecided)
	case s.redrawn:
		s.Sentence = "no failure in " + of(Clean)
		s.Proves = "nothing, as another build of Soak made the run, and this one may draw something else from its seed: use that build"
	case s.key == window && s.known.shown == 0:
		s.Sentence = "no failure in " + of(Clean)
		s.Proves = "nothing, as this part of the run has never shown it: use soak shrink on the build that failed, or --whole"
	case s.sameBuild && s.o.First && !s.known.rulesOut(clean):
		s.Sentence, s.Proves = "no failure in "+of(Clean), s.proof(clean)
	case s.known.runs > 0 && s.known.shown == 0 && !s.sameBuild && !s.exact:
		s.Sentence = "no failure in " + of(Clean)
		s.Proves = fmt.Sprintf("nothing, as the build that failed gave %s too: use soak shrink on that build", words.Plural(int64(s.known.runs), "clean run"))
	default:
		s.Outcome, s.Sentence, s.Proves = Clean, "its situation was reached in "+of(Clean), s.proof(clean)
	}
}

func (s *search) proof(clean int) string {
	percent := func(chance float64) int { return int(math.Ceil(100 * chance)) }
	runs := words.Plural(int64(clean), "clean run")
	switch {
	case s.key == steps && !s.sameBuild:
		return "that these steps no longer show it. Other steps may: search again, or use --whole"
	case s.exact && s.known.shown == 0:
		return "that the violation is gone from " + words.Plural(int64(clean), "seed") + ". Another build has other timings, so a rare race needs more: use --times, or soak campaign"
	case s.sameBuild:
		return "no fix, as the server has the checksum of the build that failed. If it is another build, name its files in the profile's needs"
	case s.known.runs == 0:
		return fmt.Sprintf("with 95 %% confidence, that it shows in less than %d %% of all runs. Its rate was never measured: use --times 5 on the build that failed",
			percent(1-math.Pow(track.Doubt, 1/float64(clean))))
	}
	return fmt.Sprintf("a build with the failure would give %s with a chance of %d %%, as it has shown in %d of %d runs", runs, percent(s.known.miss(clean)), s.known.shown, s.known.runs)
}
