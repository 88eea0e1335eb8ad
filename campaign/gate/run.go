package gate

import (
	"time"

	"soak/campaign/internal/series"
	"soak/history"
	"soak/results"
	"soak/results/measure"
)

// Job is one run that a gate wants.
type Job struct {
	Entry   *Entry
	Driver  string
	Seed    uint64
	Number  int // of the repetition, from 1
	Attempt int // from 1
	Words   string
}

// Options are what a gate needs of the outside.
type Options struct {
	Do      func(Job) Done      // makes a run, and waits for its end
	Seed    func() uint64       // a seed that nobody chose
	Now     func() time.Time    //
	Stopped func() string       // the signal that ended the gate, "" if none did
	Save    func(*Result) error // writes down how far the gate is; called after each run
	Version string
}

// Run makes the runs of a plan, one after the other. A run that fails never keeps the others from being made; an error is of Save.
func (p *Plan) Run(o Options) (*Result, error) {
	return p.RunSpread(o, Spread{Started: o.Now()})
}

// RunSpread is Run with the same rules, but s makes the runs that it takes: all first attempts
// together, then the second ones. An error is of s.Do or of Save.
func (p *Plan) RunSpread(o Options, s Spread) (*Result, error) {
	g := p.begin(o, s.Started)
	r := g.result
	g.makeDue(s.takes)
	if err := g.runElsewhere(s); err != nil {
		return r, err
	}
	g.makeDue(func(j Job) bool { return !s.takes(j) })
	if err := g.runHere(s.widthHere(), p.roomFor(s.widthHere())); err != nil {
		return r, err
	}
	r.Interrupted = o.Stopped()
	if p.Baseline != nil && r.Interrupted == "" {
		r.compareWith(p.Baseline)
	}
	r.manifest.Finished = r.Interrupted == ""
	return r, g.save()
}

// gateProgress is a gate under way, here or in pods. A position is an index of both jobs and the
// result's repetitions.
type gateProgress struct {
	*Plan
	o      Options
	jobs   []Job
	result *Result
	due    []int // the positions that wait for an attempt, in turn
	// searching is the time of the searches that have followed a load. A budget leaves it out, so one
	// that was written for a scenario without its search still does.
	searching time.Duration
}

// begin makes the result of a gate in which no repetition has run yet.
func (p *Plan) begin(o Options, started time.Time) *gateProgress {
	r := &Result{
		Format:   Format,
		Name:     p.Name,
		File:     p.File,
		Started:  started.UTC(),
		Version:  o.Version,
		Build:    p.Label,
		Part:     p.part,
		LeftOut:  p.LeftOut,
		manifest: p.manifest(o.Version),
	}
	for _, entry := range p.Known.Entries {
		if entry.Probe == "" { // no run of a gate can meet the others
			r.Known = append(r.Known, KnownUse{Entry: entry})
		}
	}
	jobs := p.Jobs()
	for _, j := range jobs {
		r.Repetitions = append(r.Repetitions, j.repetition())
	}
	return &gateProgress{Plan: p, o: o, jobs: jobs, result: r}
}

// makeDue queues the first attempts at the chosen jobs.
func (g *gateProgress) makeDue(chosen func(Job) bool) {
	for position, j := range g.jobs {
		if chosen(j) {
			g.due = append(g.due, position)
		}
	}
}

// add gives the repetition in a position one more attempt, and reports whether a retry is allowed.
func (g *gateProgress) add(position int, a Attempt, crowd series.Crowd) (retry bool) {
	rep := &g.result.Repetitions[position]
	if n := len(rep.Attempts); n > 0 {
		rep.Attempts[n-1].Retried = true
	}
	rep.Attempts = append(rep.Attempts, a)
	rep.conclude()
	// Searches at the same time must not give the budget more than the time that they took together.
	g.searching += searchAfterLoad(a.run) / time.Duration(crowd.Peak)
	return a.again() && len(rep.Attempts) <= g.Retry
}

// searchAfterLoad is how long a run has searched for unknown bugs after its load. run may be nil.
func searchAfterLoad(run *history.Run) time.Duration {
	if run == nil || run.Search == nil {
		return 0
	}
	if run.Search.Alone || run.Search.End <= 0 {
		return 0
	}
	return time.Duration(run.Search.End - run.Search.Start)
}

// leaveOut says why the repetition in a position has no run. After an attempt, that has the reason.
func (g *gateProgress) leaveOut(position int, why string) {
	if rep := &g.result.Repetitions[position]; len(rep.Attempts) == 0 {
		rep.Why = why
	}
}

// save sums the result up, and has it written down.
func (g *gateProgress) save() error {
	g.result.Ended = g.o.Now().UTC()
	g.result.countKnown()
	g.result.sum()
	return g.o.Save(g.result)
}

// Read takes what a run left in its folder. What cannot be read is in Trouble: the run then has not passed.
func Read(f *results.Folder, seed uint64, took time.Duration) Done {
	d := Done{Folder: f.Path(), Seed: seed, Took: took}
	var err error
	if d.Run, err = f.Run(); err != nil {
		d.Trouble = err.Error()
		return d
	}
	d.Seed = d.Run.Seed // a run that breaks nothing is asked for none
	rep, err := f.Report()
	if err != nil {
		d.Trouble = err.Error()
		return d
	}
	if d.Measures, err = measure.Of(f.Path(), d.Run, rep); err != nil {
		d.Trouble = err.Error()
	}
	d.Report = rep
	return d
}

// Raise gives the minimums of which each is the higher of two.
func Raise(own, more history.Minimums) history.Minimums {
	own.Intervals = max(own.Intervals, more.Intervals)
	own.Faults = max(own.Faults, more.Faults)
	own.LongFaults = max(own.LongFaults, more.LongFaults)
	own.LeaderFaults = max(own.LeaderFaults, more.LeaderFaults)
	own.LeaderChanges = max(own.LeaderChanges, more.LeaderChanges)
	own.AckedRecords = max(own.AckedRecords, more.AckedRecords)
	own.MetaOps = max(own.MetaOps, more.MetaOps)
	own.MetaOverlaps = max(own.MetaOverlaps, more.MetaOverlaps)
	own.AutoCreated = max(own.AutoCreated, more.AutoCreated)
	own.Rebalances = max(own.Rebalances, more.Rebalances)
	own.GroupFailovers = max(own.GroupFailovers, more.GroupFailovers)
	own.Aborts = max(own.Aborts, more.Aborts)
	own.TxnFailovers = max(own.TxnFailovers, more.TxnFailovers)
	own.SessionExpiries = max(own.SessionExpiries, more.SessionExpiries)
	own.TxnTimeouts = max(own.TxnTimeouts, more.TxnTimeouts)
	return own
}
