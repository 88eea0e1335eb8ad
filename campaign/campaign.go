package campaign

import (
	"errors"
	"fmt"
	"time"

	"soak/campaign/internal/series"
	"soak/chaos/scenario"
	"soak/internal/concurrent"
	"soak/internal/input/shard"
)

// Options of a campaign.
type Options struct {
	From  uint64        // the first seed
	Seeds uint64        // how many; 0: until Time is over
	Time  time.Duration // 0: until all Seeds are done
	Dir   string        // of the journal
	Shard shard.Part    // of the seeds
	Header
	Known Known
	// Whole lets a random scenario go on after its first violation. If that one is accepted, it must
	// not hide the next.
	Whole bool

	Kinds    []string // of faults that can come, for the coverage
	Workers  int      // jobs at a time
	Doer     Doer
	Stop     <-chan struct{}                                          // closed: end after the runs under way
	Progress func(t *Tally, done, resumed uint64, took time.Duration) // called after each answer, one at a time; done in this process
	Now      func() time.Time
}

// Run simulates the seeds that are not in the journal yet, and sums all of them up. With an error
// it returns what was done until then, all of which is in the journal.
func Run(o Options) (*Tally, error) {
	if o.Seeds == 0 && o.Time == 0 {
		return nil, &scenario.Error{Msg: "a campaign without an end", Hint: "give a number of seeds or a time"}
	}
	began := o.Now()
	m, err := Merge(o)
	if err != nil {
		return nil, err
	}
	manifest := o.manifest()
	if err := manifest.Begin(); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	plan := &seedPlan{
		o:       o,
		merger:  m,
		began:   began,
		lowest:  o.From,
		resumed: uint64(m.tally.Seeds),
	}
	err = errors.Join(series.Local(plan, series.Limits{Jobs: o.Workers}, o.simulate), m.Close())
	return m.tally, manifest.End(err, concurrent.IsClosed(o.Stop))
}

func (o *Options) seedRange() series.SeedRange {
	return series.SeedRange{From: o.From, Count: o.Seeds, Shard: o.Shard}
}

// needsWholeRun reports whether a seed must run again, because the campaign wants whole runs and
// this one was stopped at its first violation.
func (o *Options) needsWholeRun(a *Answer) bool {
	wasCutShort := a.Outcome == "violated" && a.Hash == 0 // only a whole run keeps its hash
	return o.Whole && wasCutShort
}

// simulate has the Doer run one seed.
func (o *Options) simulate(seed uint64) (*Answer, error) {
	j := Job{Seed: seed, Scenario: o.Scenario, Bugs: o.Bugs, Twice: Again(seed), Observe: true}
	if j.Scenario == "" && !o.Whole { // the rest of a failed run would only show what came of the violation
		j.Until = []Class{{}}
	}
	a, err := o.Doer.Do(j)
	if err != nil {
		return nil, fmt.Errorf("seed %d: %w", seed, err)
	}
	return a, nil
}

// seedPlan is the series.Plan of a simulated campaign. A run is its seed.
type seedPlan struct {
	o       Options
	merger  *Merger
	began   time.Time
	lowest  uint64 // each seed below it has begun or is done
	resumed uint64 // seeds found in the journal
	done    uint64 // seeds done here
}

// Next takes a seed that is not done, if there is one and time for it.
func (p *seedPlan) Next() (seed uint64, due bool, err error) {
	timeOver := p.o.Time > 0 && p.o.Now().Sub(p.began) >= p.o.Time
	if timeOver || concurrent.IsClosed(p.o.Stop) {
		return 0, false, nil
	}
	seed, due = p.o.seedRange().Next(p.lowest, p.merger.Has)
	if due {
		p.lowest = seed + 1
	}
	return seed, due, nil
}

// Record writes a seed's answer to the journal, and reports the progress.
func (p *seedPlan) Record(_ uint64, a *Answer, _ series.Crowd) error {
	if _, err := p.merger.Add(a); err != nil {
		return err
	}
	p.done++
	if p.o.Progress != nil {
		p.o.Progress(p.merger.tally, p.done, p.resumed, p.o.Now().Sub(p.began))
	}
	return nil
}
