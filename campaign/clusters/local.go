package clusters

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"time"

	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/internal/node/machine"
	"soak/results"
)

// runSeeds makes the runs that the journal lacks on this machine, and sums up all within the range
// of seeds.
func runSeeds(s schedule) (*Ending, error) {
	c := &localPlan{
		running:  newRunning(s),
		began:    s.now(),
		underWay: map[uint64]bool{},
		starved:  map[uint64]int{},
	}
	c.header.Shard = s.Shard.String()
	if err := c.openJournal(); err != nil {
		return nil, err
	}
	if err := s.manifest.Begin(); err != nil {
		return nil, errors.Join(err, c.journal.Close())
	}
	s.Progress(c.Tally, nil)
	limits := series.Limits{Jobs: s.Jobs, Room: s.room, IsBusy: machine.IsBusy}
	if s.ofExtremes && s.room != nil { // trials mostly wait, and their deadlines grow with the load
		limits.Least = min(2, runtime.GOMAXPROCS(0))
	}
	err := series.Local(c, limits, s.runner.Run)
	if err == nil {
		err = c.kind.refuseEmpty(s.dir)
	}
	if err == nil && c.Unfit > 0 && c.AllRuns() == 0 {
		text := fmt.Sprintf("no run fits into --time %s: the first needs about %s", s.Time, c.Unfit.Round(time.Second))
		if c.Unfit <= s.Time {
			text += fmt.Sprintf(", and the survey of the server has left %s", max(0, c.timeLeft()).Round(time.Second))
		}
		err = &results.Problem{Msg: text, Hint: "give more time, or shorter runs with --duration"}
	}
	err = errors.Join(err, c.journal.Close())
	return &c.Ending, s.manifest.End(err, s.stopped())
}

// localPlan is the series.Plan of a campaign on this machine.
type localPlan struct {
	*running
	began     time.Time
	underWay  map[uint64]bool // by seed
	exclusive bool            // the run that began last must have the machine to itself
	starved   map[uint64]int  // runs that did not count, by seed
	broken    int             // runs in a row in which the harness failed
}

// Next chooses the next run, if it fits into the time that is left. It makes the survey of the
// server first, if the campaign needs one.
func (c *localPlan) Next() (j job, due bool, err error) {
	othersRun := len(c.underWay) > 0
	if c.stopped() || othersRun && c.exclusive {
		return job{}, false, nil
	}
	c.Unfit = 0
	j, found := c.choose()
	if !found || othersRun && c.needsMachine(j) {
		return job{}, false, nil
	}
	if err := c.describe(&j); err != nil {
		return job{}, false, err
	}
	needs := j.Needs
	if c.needsSurvey() {
		needs += firstOverrun
	}
	if c.Time > 0 && needs > c.timeLeft() {
		c.Unfit = needs
		return job{}, false, nil
	}
	if c.needsSurvey() {
		if err := c.makeSurvey(); err != nil {
			return job{}, false, err
		}
		return c.Next()
	}
	c.underWay[j.Seed] = true
	c.exclusive = c.needsMachine(j)
	j.began = c.now()
	return j, true, c.recordBatch(j)
}

// choose picks a run. Repeats come first: a finding without its frequency is hard to act on.
func (c *localPlan) choose() (j job, found bool) {
	for _, seed := range c.toRepeat() {
		if runs := c.RunsOf(seed); runs <= c.Repeat {
			return job{Seed: seed, Repeat: runs}, true
		}
	}
	for _, seed := range c.UndecidedSeeds() {
		if c.sweep == nil && c.RunsOf(seed) == 1 { // a sweep's seeds only number its runs
			return job{Seed: seed, Repeat: 1}, true
		}
	}
	j, found = c.kind.nextRun(c.From, func(seed uint64) bool { return c.underWay[seed] })
	surveyFindsRuns := c.sweep != nil && c.survey == nil
	return j, found || surveyFindsRuns
}

// needsMachine reports whether a run must have the machine to itself. Repeats do: they show whether
// a failure comes from the server, or from the other runs. So does a seed that was starved twice.
func (c *localPlan) needsMachine(j job) bool { return j.Repeat > 0 || c.starved[j.Seed] > 1 }

func (c *localPlan) timeLeft() time.Duration { return c.Time - c.now().Sub(c.began) }

// describe gives a job its scenario and its times. A new batch loses its last trials if it would
// not end within --time.
func (c *localPlan) describe(j *job) (err error) {
	j.Catalogue = c.survey.catalogue()
	j.TriedPairs = slices.Sorted(maps.Keys(c.LatePairs))
	for {
		j.Scenario, j.expected, err = c.runner.Plan(*j, c.survey.offers())
		if err != nil {
			return fmt.Errorf("the scenario of seed %d: %w", j.Seed, err)
		}
		j.Needs = c.estimate.needs(j.expected)
		tooLong := c.Time > 0 && j.Needs+faultTakes > c.timeLeft()
		if !tooLong || !j.newBatch || len(j.Trials) <= 1 {
			break
		}
		j.Trials = j.Trials[:len(j.Trials)-1]
	}
	j.Kept = c.kept(j.Seed)
	j.Release = c.Release
	if c.Time > 0 {
		j.Within = c.timeLeft() + j.Needs/2
	}
	return nil
}

// needsSurvey reports whether the runs depend on a survey of the server that is not yet made.
func (c *localPlan) needsSurvey() bool {
	return c.survey == nil && (c.sweep != nil || c.ofExtremes || c.header.Scenario == journal.Drawn)
}

// makeSurvey starts the server once, and writes to the journal what that has shown.
func (c *localPlan) makeSurvey() error {
	shown, err := c.runner.Survey()
	if err != nil {
		return err
	}
	if err := c.record(entry{Survey: &shown}); err != nil {
		return err
	}
	if c.sweep != nil || c.ofExtremes { // now it knows how much there is to do
		c.Progress(c.Tally, nil)
	}
	return nil
}

// Record counts a run that has ended. If the others starved it and it has no verdict, it does not
// count, and its seed comes again. A violation always counts: checkers have already excused what
// starvation explains.
func (c *localPlan) Record(j job, r Result, crowd series.Crowd) error {
	delete(c.underWay, j.Seed)
	r.Expected = j.expected
	r.Took = c.now().Sub(j.began)
	// A trial of extremes stretches its deadlines on a busy machine, and repeats what it finds.
	unharmed := r.Outcome == Held || c.ofExtremes && r.Outcome == Violated
	if !c.room.Suffered(crowd, unharmed, checkers.BlamesMachine(r.Excused)) {
		return c.count(&r)
	}
	if r.Outcome == Violated {
		c.note("the machine was short of CPU during seed %d, one of %d runs at a time; now at most %d", j.Seed, crowd.Peak, c.room.Ceiling())
		return c.count(&r)
	}
	c.starved[j.Seed]++
	c.note("seed %d was short of CPU as one of %d runs at a time, and runs again; now at most %d", j.Seed, crowd.Peak, c.room.Ceiling())
	c.runner.Tidy(j.Seed, c.kept(j.Seed))
	return nil
}

// mostBroken is in how many runs in a row the harness may fail. Then the cause is not the seed.
const mostBroken = 2

// count writes a result to the journal, and removes the run's folder unless it is worth keeping.
func (c *localPlan) count(r *Result) error {
	if r.Outcome == Broken {
		c.broken++
	} else {
		c.broken = 0
	}
	if c.broken >= mostBroken {
		return fmt.Errorf("the harness failed in %d runs in a row; seed %d: %s", c.broken, r.Seed, r.Gap.What)
	}
	if !c.keeps(r) {
		r.Folder = ""
	}
	if err := c.record(entry{Result: r}); err != nil {
		return err
	}
	c.runner.Tidy(r.Seed, c.kept(r.Seed))
	c.Progress(c.Tally, r)
	return nil
}
