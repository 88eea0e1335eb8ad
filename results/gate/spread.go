package gate

import (
	"errors"
	"fmt"
	"time"

	"soak/results"
)

// Spread has runs made on other machines, several at a time. Jobs are named by their positions in
// Plan.Jobs.
type Spread struct {
	Takes   func(Job) bool // the others are made on this machine, afterwards
	Width   int            // runs at a time
	Started time.Time      // of the gate, which an earlier command may have begun
	// Turn tells jobs apart that are not made at the same time. It may be nil.
	Turn func(Job) string
	// Do makes one attempt at each of these jobs, and calls ended once for each. It begins no run that
	// does not fit the time budget.
	Do func(attempt int, jobs []int, ended func(job int, r Returned) error) error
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
		Scenario: e.Scenario, Driver: j.Driver, Bugs: e.Bugs, Server: e.Server.Words(), Client: e.clientOn(j.Driver), ClientProtocol: e.ClientProtocol,
		Entry: e.position, Number: j.Number, Of: e.Repetitions, Outcome: NotRun, Why: "not started yet",
	}
}

// Expected is how long the runs take, without retries.
func (p *Plan) Expected(s Spread) time.Duration {
	var total time.Duration
	sum, longest := map[string]time.Duration{}, map[string]time.Duration{}
	for _, j := range p.Jobs() {
		if !s.takes(j) {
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

// CheckSpreadBudget is CheckBudget for runs of which some are made at the same time.
func (p *Plan) CheckSpreadBudget(s Spread) error {
	if total := p.Expected(s); p.Budget > 0 && total > p.Budget {
		return &results.Problem{
			Msg:  fmt.Sprintf("%s:%d:1: the runs take about %s, %d at a time, more than the time budget of %s", p.File, p.budgetLine, total.Round(time.Second), s.Width, p.Budget),
			Hint: "raise time_budget or --parallelism, or ask for fewer repetitions or shorter runs",
		}
	}
	return nil
}

// RunSpread is Run with the same rules, but s makes the runs that it takes: all first attempts
// together, then the second ones. An error is of s.Do or of Save.
func (p *Plan) RunSpread(o Options, s Spread) (*Result, error) {
	r := &Result{Format: Format, Name: p.Name, File: p.File, Started: s.Started.UTC(), Version: o.Version, Build: p.Label, Part: p.part}
	r.manifest = p.manifest(o.Version)
	for _, k := range p.Known {
		r.Known = append(r.Known, KnownUse{Known: k})
	}
	jobs := p.Jobs()
	var due []int
	for i, j := range jobs {
		r.Repetitions = append(r.Repetitions, j.repetition())
		if s.takes(j) {
			due = append(due, i)
		}
	}
	for attempt := 1; len(due) > 0; attempt++ {
		if err := p.save(r, o); err != nil {
			return r, err
		}
		var again []int
		err := s.Do(attempt, due, func(i int, back Returned) error {
			if p.take(&r.Repetitions[i], jobs[i].Entry, back, o) && attempt <= p.Retry {
				again = append(again, i)
			}
			if back.Report == nil && !back.Violated { // thousands may end at once, and the end saves them all
				return nil
			}
			return p.save(r, o)
		})
		if due = again; err != nil {
			return r, errors.Join(err, p.save(r, o))
		}
	}
	for i, j := range jobs {
		if s.takes(j) {
			continue
		}
		if err := p.repetition(r, &r.Repetitions[i], j.Entry, j.Driver, o); err != nil {
			return r, err
		}
	}
	if r.Interrupted = o.Stopped(); p.Baseline != nil && r.Interrupted == "" {
		r.compareWith(p.Baseline)
	}
	r.manifest.Finished = r.Interrupted == ""
	return r, p.save(r, o)
}

// take adds an attempt to its repetition, and reports whether the rules allow another.
func (p *Plan) take(rep *Repetition, e *Entry, back Returned, o Options) (again bool) {
	n := len(rep.Attempts)
	if back.NotRun {
		if sig := o.Stopped(); n == 0 && sig != "" {
			rep.Why = "the gate was ended by " + sig
		} else if n == 0 {
			rep.Why = fmt.Sprintf("the time budget of %s does not suffice: this run takes about %s, and its turn came too late", p.Budget, e.Expected.Round(time.Second))
		}
		return false
	}
	a := Attempt{Seed: back.Seed, Seconds: back.Took.Seconds(), Outcome: Inconclusive, Why: back.Lost}
	if back.Lost == "" {
		a = p.assess(e, back.Done, o.Now())
	} else if back.Violated {
		a.Outcome = Violated
	}
	if n > 0 {
		rep.Attempts[n-1].Retried = true
	}
	rep.Attempts = append(rep.Attempts, a)
	rep.conclude()
	return back.Lost == "" && a.again()
}
