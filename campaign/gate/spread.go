package gate

import (
	"errors"
	"fmt"
	"time"

	"soak/campaign/internal/series"
	"soak/results"
)

// Spread has runs made on other machines, several at a time. Jobs are named by their positions in
// Plan.Jobs. Without Takes, all runs are made here, up to Width at a time. Options.Do must then be
// safe for concurrent use.
type Spread struct {
	Takes   func(Job) bool // the others are made on this machine, afterwards
	Width   int            // runs at a time
	Started time.Time      // of the gate, which an earlier command may have begun
	// Turn tells jobs apart that are not made at the same time. It may be nil.
	Turn func(Job) string
	// Do makes one attempt at each of these jobs, and calls ended once for each. It begins no run that
	// does not fit the time budget. keptSeeds has the seeds of jobs that may not draw a new one.
	Do func(attempt int, jobs []int, keptSeeds map[int]uint64, ended func(job int, r Returned) error) error
}

// Returned is what came back of a run on another machine.
type Returned struct {
	Done
	NotRun   bool   // the time was over, or the gate was ended
	Lost     string // why its result did not come; it may have found something
	Violated bool   // of a lost one: it reported a violation first
}

// Jobs are the first attempts at all repetitions, in the order of the file, and without seeds.
// A shard has only its own.
func (p *Plan) Jobs() []Job {
	var jobs []Job
	var position uint64
	for i := range p.Entries {
		e := &p.Entries[i]
		for _, driver := range e.Drivers {
			for n := range e.Repetitions {
				if p.shard.Takes(position) {
					j := Job{Entry: e, Driver: driver, Number: n + 1, Attempt: 1}
					j.Words = new(j.repetition()).Words()
					jobs = append(jobs, j)
				}
				position++
			}
		}
	}
	return jobs
}

func (j Job) repetition() Repetition {
	e := j.Entry
	return Repetition{
		Scenario: e.Scenario, Driver: j.Driver, Bugs: e.Bugs, Server: serverWords(e.Spec), Client: e.clientOn(j.Driver), ClientProtocol: e.Shape.ClientProtocol,
		Entry: e.position, Number: j.Number, Of: e.Repetitions, Outcome: NotRun, Why: "not started yet",
	}
}

// Expected is how long the runs take, without retries.
func (p *Plan) Expected(s Spread) time.Duration {
	var total time.Duration
	sum, longest := map[string]time.Duration{}, map[string]time.Duration{}
	for _, j := range p.Jobs() {
		sharesThisMachine := s.widthHere() > 1 && !p.needsMachine(j)
		if !s.takes(j) && !sharesThisMachine {
			total += j.Entry.Expected
			continue
		}
		turn := ""
		if s.Turn != nil {
			turn = s.Turn(j)
		}
		sum[turn] += j.Entry.Expected
		longest[turn] = max(longest[turn], j.Entry.Expected)
	}
	for turn := range sum {
		total += max(longest[turn], sum[turn]/time.Duration(max(1, s.Width)))
	}
	return total
}

func (s Spread) takes(j Job) bool { return s.Takes != nil && s.Takes(j) }

// widthHere is the most runs at a time on this machine.
func (s Spread) widthHere() int {
	if s.Takes != nil {
		return 1
	}
	return s.Width
}

// CheckSpreadBudget is CheckBudget for runs of which some are made at the same time.
func (p *Plan) CheckSpreadBudget(s Spread) error {
	widthFlag := "--parallelism"
	if s.widthHere() > 1 {
		widthFlag = "--jobs"
	}
	if total := p.Expected(s); p.Budget > 0 && total > p.Budget {
		return &results.Problem{
			Msg:  fmt.Sprintf("%s:%d:1: the runs take about %s, %d at a time, more than the time budget of %s", p.File, p.budgetLine, total.Round(time.Second), s.Width, p.Budget),
			Hint: "raise time_budget or " + widthFlag + ", or ask for fewer repetitions or shorter runs",
		}
	}
	return nil
}

// remotePlan is the series.Plan of the runs that other machines make. A run is its position.
type remotePlan struct{ *gateProgress }

// runElsewhere has s make the due runs. Each wave is one attempt at all of them.
func (g *gateProgress) runElsewhere(s Spread) error {
	attempt := 0
	return series.InPods(remotePlan{g}, func(wave []int, ended func(int, Returned) error) error {
		if err := g.save(); err != nil {
			return err
		}
		attempt++
		if err := s.Do(attempt, wave, g.keptSeeds(wave), ended); err != nil {
			return errors.Join(err, g.save())
		}
		return nil
	})
}

// keptSeeds returns, by position, the seeds that retries must take over from the last attempt.
func (g *gateProgress) keptSeeds(positions []int) map[int]uint64 {
	seeds := map[int]uint64{}
	for _, position := range positions {
		rep := &g.result.Repetitions[position]
		if len(rep.Attempts) > 0 && rep.mustKeepSeed() {
			seeds[position] = rep.Attempts[len(rep.Attempts)-1].Seed
		}
	}
	return seeds
}

// Next takes the first due run. Its machine decides whether it fits the time budget.
func (g remotePlan) Next() (position int, due bool, err error) {
	if len(g.due) == 0 {
		return 0, false, nil
	}
	position = g.due[0]
	g.due = g.due[1:]
	return position, true, nil
}

// Record adds what came back to its repetition. A lost run may have found something, so it gets no
// retry.
func (g remotePlan) Record(position int, back Returned, crowd series.Crowd) error {
	entry := g.jobs[position].Entry
	switch {
	case back.NotRun:
		g.leaveOut(position, g.whyNotRun(entry))
	case back.Lost != "":
		lost := Attempt{Seed: back.Seed, Seconds: back.Took.Seconds(), Outcome: Inconclusive, Why: back.Lost}
		if back.Violated {
			lost.Outcome = Violated
		}
		g.add(position, lost, crowd)
	default:
		if retry := g.add(position, g.assess(entry, back.Done, g.o.Now()), crowd); retry {
			g.due = append(g.due, position)
		}
	}
	if back.Report == nil && !back.Violated { // thousands may end at once, and the end saves them all
		return nil
	}
	return g.save()
}

// whyNotRun says why another machine has not begun a run of an entry.
func (g remotePlan) whyNotRun(e *Entry) string {
	if signal := g.o.Stopped(); signal != "" {
		return "the gate was ended by " + signal
	}
	return fmt.Sprintf("the time budget of %s does not suffice: this run takes about %s, and its turn came too late", g.Budget, e.Expected.Round(time.Second))
}
