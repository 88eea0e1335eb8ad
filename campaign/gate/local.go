package gate

import (
	"fmt"
	"slices"
	"time"

	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/internal/node/machine"
	"soak/results/measure"
)

const simulated = "sim" // the driver

// localPlan is the series.Plan of the runs that a gate makes on this machine.
type localPlan struct {
	*gateProgress
	room      *series.Room // nil: the number of jobs alone decides
	underWay  int
	exclusive bool           // the run that began last must have the machine to itself
	starved   map[int]uint64 // by position: the seed of a run that did not count
	repeated  map[int]bool   // by position: a busy machine has spoilt a run, which gets only one repeat
}

// localRun is an attempt at the repetition in a position of Plan.Jobs.
type localRun struct {
	Job
	position int
}

// runHere makes the due runs on this machine, at most so many at a time.
func (g *gateProgress) runHere(jobs int, room *series.Room) error {
	plan := &localPlan{gateProgress: g, room: room, starved: map[int]uint64{}, repeated: map[int]bool{}}
	return series.Local(plan, series.Limits{Jobs: jobs, Room: room, IsBusy: machine.IsBusy}, func(run localRun) (Done, error) {
		return g.o.Do(run.Job), nil
	})
}

// roomFor is nil if the machine's load does not limit the gate's runs. Simulated runs have virtual
// time, so they cannot starve each other.
func (p *Plan) roomFor(jobs int) *series.Room {
	isReal := func(j Job) bool { return j.Driver != simulated }
	if jobs <= 1 || !slices.ContainsFunc(p.Jobs(), isReal) {
		return nil
	}
	return &series.Room{Read: machine.NewMeter().Read}
}

// StartsNodes reports whether any run has real nodes on this machine.
func (p *Plan) StartsNodes() bool {
	return slices.ContainsFunc(p.Jobs(), func(j Job) bool { return j.Driver != simulated && !j.Entry.Cluster.Given() })
}

// needsMachine reports whether a run must have the machine to itself, because other runs could
// change its outcome. They would distort what a threshold or a baseline measures. An application
// may use fixed ports and files, and an attached cluster is the same for all its runs.
func (p *Plan) needsMachine(j Job) bool {
	if j.Driver == simulated {
		return false
	}
	dependsOnLoad := func(t Threshold) bool { return t.Measure.Name != measure.UnsafeSettings }
	measured := p.Baseline != nil || slices.ContainsFunc(j.Entry.Thresholds, dependsOnLoad)
	return measured || j.Entry.App.Given() || j.Entry.Cluster.Given()
}

// Next takes the first due run. It drops those that a signal or the time budget rules out.
func (g *localPlan) Next() (run localRun, due bool, err error) {
	for len(g.due) > 0 {
		position := g.due[0]
		_, wasStarved := g.starved[position]
		alone := wasStarved || g.needsMachine(g.jobs[position])
		if g.underWay > 0 && (alone || g.exclusive) {
			break
		}
		g.due = g.due[1:]
		if why := g.whyNoRun(g.jobs[position].Entry); why != "" {
			g.leaveOut(position, why)
			continue
		}
		g.underWay++
		g.exclusive = alone
		return localRun{g.nextAttempt(position), position}, true, nil
	}
	return localRun{}, false, nil
}

// whyNoRun says why no further run of an entry may begin; "" if one may.
func (g *localPlan) whyNoRun(e *Entry) string {
	if signal := g.o.Stopped(); signal != "" {
		return "the gate was ended by " + signal
	}
	used := g.o.Now().Sub(g.result.Started) - g.searching
	if g.Budget > 0 && used+e.Expected > g.Budget {
		return fmt.Sprintf("the time budget of %s does not suffice: %s are used, and this run takes about %s", g.Budget, used.Round(time.Second), e.Expected.Round(time.Second))
	}
	return ""
}

// nextAttempt gives the job in a position its number of attempt and its seed. A run that was
// starved keeps both.
func (g *localPlan) nextAttempt(position int) Job {
	j := g.jobs[position]
	j.Attempt = len(g.result.Repetitions[position].Attempts) + 1
	starvedSeed, wasStarved := g.starved[position]
	delete(g.starved, position)
	switch {
	case wasStarved:
		j.Seed = starvedSeed
		j.Words += ", alone after it was short of CPU"
	case j.Attempt > 1 && g.result.Repetitions[position].mustKeepSeed():
		j.Seed = g.result.Repetitions[position].Attempts[j.Attempt-2].Seed
	case len(j.Entry.Seeds) > 0:
		j.Seed = j.Entry.Seeds[j.Number-1]
	default:
		j.Seed = g.o.Seed()
	}
	return j
}

// Record adds a run to its repetition, and makes a retry the next due run. If other runs starved
// it and it has found nothing, it is no attempt: it is made again, alone. So is one that passed
// only because checkers excused a slow machine. One that other programs starved gets one repeat.
func (g *localPlan) Record(run localRun, done Done, crowd series.Crowd) error {
	g.underWay--
	a := g.assess(run.Entry, done, g.o.Now())
	blamesMachine := checkers.BlamesMachine(a.Excused)
	passes := a.Outcome == Holds || a.Outcome == KnownFailure
	unharmed := run.Driver == simulated || passes && !blamesMachine
	worstThreshold, _ := a.worst()
	foundNothing := passes && worstThreshold != Crossed || a.again()
	needsRepeat := g.room.Suffered(crowd, unharmed, blamesMachine) && foundNothing
	isSpoilt := foundNothing && a.isSpoiltByMachine()
	if !needsRepeat && isSpoilt && g.mayRepeat(run) {
		needsRepeat = true
		g.repeated[run.position] = true
	}
	if needsRepeat {
		g.starved[run.position] = run.Seed
		g.due = slices.Insert(g.due, 0, run.position)
		return nil
	}
	if retry := g.add(run.position, a, crowd); retry {
		g.due = slices.Insert(g.due, 0, run.position)
	}
	return g.save()
}

// mayRepeat is false for an attached cluster, as the user has agreed only to so many runs on it.
func (g *localPlan) mayRepeat(run localRun) bool {
	return !g.repeated[run.position] && !run.Entry.Cluster.Given() && g.whyNoRun(run.Entry) == ""
}

// isSpoiltByMachine reports whether only a busy machine has kept a run from passing.
func (a *Attempt) isSpoiltByMachine() bool {
	if a.report == nil {
		return false
	}
	if a.Outcome == Inconclusive || a.Outcome == Harness {
		return a.report.IsSpoiltByMachine()
	}
	return slices.ContainsFunc(a.Thresholds, func(t ThresholdUse) bool { return t.Outcome == NoData && t.Value != nil })
}
