package campaign

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"soak/chaos/scenario"
	"soak/internal/shard"
)

// Options of a campaign.
type Options struct {
	From  uint64        // the first seed
	Seeds uint64        // how many; 0: until Time is over
	Time  time.Duration // 0: until all Seeds are done
	Dir   string        // of the journal
	Shard shard.Part    // of the seeds
	Header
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
	c := &running{o: o, began: began, seed: o.From, merger: m, resumed: uint64(m.tally.Seeds)}
	if err := o.writeManifest(false); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	if err = errors.Join(inParallel(o.Workers, c.next), m.Close()); err == nil && !closed(o.Stop) {
		err = o.writeManifest(true)
	}
	return m.tally, err
}

func (o *Options) inRange(seed uint64) bool {
	return seed >= o.From && (o.Seeds == 0 || seed-o.From < o.Seeds)
}

// running is a campaign under way.
type running struct {
	o       Options
	began   time.Time
	seed    uint64 // the next one
	resumed uint64 // found in the journal

	mu     sync.Mutex
	merger *Merger
	count  uint64 // done here
}

// next takes a seed that is not done, if there is one and time for it.
func (c *running) next() func() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.seed = c.o.Shard.NextSeed(c.o.From, c.seed); c.merger.Has(c.seed) && c.o.inRange(c.seed); {
		c.seed = c.o.Shard.NextSeed(c.o.From, c.seed+1)
	}
	seed := c.seed
	if closed(c.o.Stop) || c.o.Time > 0 && c.o.Now().Sub(c.began) >= c.o.Time || !c.o.inRange(seed) {
		return nil
	}
	c.seed++
	return func() error { return c.run(seed) }
}

func (c *running) run(seed uint64) error {
	j := Job{Seed: seed, Scenario: c.o.Scenario, Bugs: c.o.Bugs, Twice: Again(seed)}
	if j.Scenario == "" { // the rest of a failed run would only show what came of the violation
		j.Until = []Class{{}}
	}
	a, err := c.o.Doer.Do(j)
	if err != nil {
		return fmt.Errorf("seed %d: %w", seed, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.merger.Add(a); err != nil {
		return err
	}
	c.count++
	if c.o.Progress != nil {
		c.o.Progress(c.merger.tally, c.count, c.resumed, c.o.Now().Sub(c.began))
	}
	return nil
}

// doneSet is the seeds that a journal holds. They are dense but for the last few, so that it stays small.
type doneSet struct {
	next  uint64 // all from the first to before this one are in it
	above map[uint64]bool
}

func (d *doneSet) has(seed uint64) bool { return seed < d.next || d.above[seed] }

func (d *doneSet) add(seed uint64) bool {
	if d.has(seed) {
		return false
	}
	d.above[seed] = true
	for d.above[d.next] {
		delete(d.above, d.next)
		d.next++
	}
	return true
}
