package loop

import (
	"fmt"
	"math"
	"slices"

	"soak/history"
	"soak/workloads/workload"
)

const never = math.MaxInt64

// Load is the generators of a run's workloads. The zero value sends nothing.
type Load struct {
	Acked, Failed, Unknown int64 // records
	MetaOps                int64 // that were answered

	generators []workload.Generator
	stopped    bool
}

// NewLoad makes the generators.
func NewLoad(all []workload.Configured, site workload.Site) (Load, error) {
	var l Load
	for _, c := range all {
		for _, u := range c.Payloads() {
			if !u.Kind.Known() { // nobody could read the run
				return Load{}, fmt.Errorf("the workload %s records %q, which is not in history's table of payloads", c.Name, u.Kind)
			}
		}
		if s, ok := c.Settings.(workload.Generating); ok {
			g, err := s.Generator(site)
			if err != nil {
				return Load{}, fmt.Errorf("setting up the load: %w", err)
			}
			l.generators = append(l.generators, g)
		}
	}
	return l, nil
}

// next returns the operations that are due, and when to ask again.
func (l *Load) next(now int64) (ops []*history.Operation, wake int64) {
	wake = never
	if l.stopped {
		return nil, wake
	}
	for _, g := range l.generators {
		due, at := g.Next(now)
		if wake = min(wake, at); ops == nil {
			ops = slices.Clip(due)
		} else {
			ops = append(ops, due...)
		}
	}
	return ops, wake
}

// Stop ends the load. Operations in flight still come back.
func (l *Load) Stop() { l.stopped = true }

// done takes a completed operation.
func (l *Load) done(now int64, op *history.Operation) {
	for _, g := range l.generators {
		g.Done(now, op)
	}
	switch p := op.Produce; {
	case op.Meta != nil && op.Outcome == history.OK:
		l.MetaOps++
	case p == nil, op.HasWeakAcks():
	case op.Outcome == history.OK:
		l.Acked += int64(p.Count)
	case op.Outcome == history.Failed:
		l.Failed += int64(p.Count)
	default:
		l.Unknown += int64(p.Count)
	}
}

// inFlight counts the operations that have not come back.
func (l *Load) inFlight() int {
	n := 0
	for _, g := range l.generators {
		n += g.InFlight()
	}
	return n
}

// Ease lowers the rate of records while the run only waits, or restores it.
func (l *Load) Ease(eased bool) {
	for _, g := range l.generators {
		if e, ok := g.(interface{ Ease(bool) }); ok {
			e.Ease(eased)
		}
	}
}

// fallingBack is a generator whose clients can do without something that the server refuses.
type fallingBack interface {
	Notes() []string
	Gaps() []history.Gap
}

// notes lists what the generators have worked around.
func (l *Load) notes() (all []string) {
	for _, g := range l.generators {
		if f, ok := g.(fallingBack); ok {
			all = append(all, f.Notes()...)
		}
	}
	return all
}

// Gaps lists what that has left untested.
func (l *Load) Gaps() (all []history.Gap) {
	for _, g := range l.generators {
		if f, ok := g.(fallingBack); ok {
			all = append(all, f.Gaps()...)
		}
	}
	return all
}

// Crash stops the clients that a fault has crashed.
func (l *Load) Crash(who string) {
	for _, g := range l.generators {
		if c, ok := g.(workload.Crashing); ok {
			c.Crash(who)
		}
	}
}

// Restart starts them again, as new incarnations.
func (l *Load) Restart(who string) {
	for _, g := range l.generators {
		if c, ok := g.(workload.Crashing); ok {
			c.Restart(who)
		}
	}
}
