package servers

import (
	"cmp"
	"errors"
	"time"
)

// flight is a run under way.
type flight struct {
	job
	expected time.Duration
	began    time.Time
	crowd    int  // the most runs at once in its time, with itself
	starved  bool // the machine was, at some time

	result Result
	err    error
}

// runAll makes runs until none is left, or none may begin. After an error, those under way still
// end and count. Only the runs themselves have goroutines of their own.
func (c *running) runAll() (err error) {
	var seconds <-chan time.Time
	if c.room != nil {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		seconds = ticker.C
		c.room.look(0)
	}
	for {
		for more := true; more && err == nil && !c.stopped() && c.admits(); {
			more, err = c.step()
		}
		if len(c.flights) == 0 {
			return err
		}
		select {
		case <-seconds:
			starved := c.room.look(len(c.flights))
			for _, f := range c.flights {
				f.starved = f.starved || starved
			}
		case f := <-c.landed:
			delete(c.flights, f.Seed)
			if errors.Is(err, errStopped) { // it must not hide a failure
				err = cmp.Or(c.land(f), err)
			} else {
				err = cmp.Or(err, c.land(f))
			}
		}
	}
}

// admits reports whether one more run may begin. One at a time always may.
func (c *running) admits() bool {
	for _, f := range c.flights {
		if c.alone(f.job) {
			return false
		}
	}
	return len(c.flights) < max(1, c.Jobs) || c.room != nil && c.room.admits(len(c.flights))
}

// alone reports whether a run must have the machine to itself. Repeats do: they show whether a
// failure comes from the server, or from the other runs.
func (c *running) alone(j job) bool { return j.Repeat > 0 || c.starved[j.Seed] > 1 }

func (c *running) launch(j job, expected time.Duration) {
	f := &flight{job: j, expected: expected, began: c.now()}
	c.flights[j.Seed] = f
	for _, each := range c.flights {
		each.crowd = max(each.crowd, len(c.flights))
	}
	if c.room != nil {
		c.room.began()
	}
	go func() {
		f.result, f.err = c.runner.Run(j)
		c.landed <- f
	}()
}

// land takes a run that has ended. If the others starved it and it has no verdict, it does not
// count, and its seed comes again. A violation always counts: checkers have already excused what
// starvation explains.
func (c *running) land(f *flight) error {
	if f.err != nil {
		return f.err
	}
	r := &f.result
	r.Expected, r.Took = f.expected, c.now().Sub(f.began)
	switch {
	case c.room == nil:
	case f.crowd == 1 || r.Outcome == Held || !f.starved && !r.blamesMachine():
		c.room.ended()
	case r.Outcome == Violated:
		c.room.backOff(f.crowd)
		c.note("the machine was starved during seed %d, one of %d runs at a time; now at most %d", f.Seed, f.crowd, c.room.ceiling)
	default:
		c.room.backOff(f.crowd)
		c.starved[f.Seed]++
		c.note("seed %d was starved as one of %d runs at a time, and runs again; now at most %d", f.Seed, f.crowd, c.room.ceiling)
		c.runner.Tidy(f.Seed, c.kept(f.Seed))
		return nil
	}
	return c.count(r)
}
