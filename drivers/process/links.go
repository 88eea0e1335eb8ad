package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
)

// lookEvery is how often the data path is looked at while waiting for evidence.
const lookEvery = 10 * time.Millisecond

// linkFault is a fault of links. What it has done is noted as it is done, so that it can be undone from
// any point.
type linkFault struct {
	c    *cluster
	spec chaos.Spec

	state  sync.Mutex // guards below
	held   []*cutLink
	reset  []*link // whose connections are reset
	shaped []*link // that are delayed, or bounded

	settled             bool          // reset and shaped are so no more
	repeating, repeated chan struct{} // closed: to end what is done again and again, and when it has ended
}

// Links implements faults.Driver.
func (c *cluster) Links(s chaos.Spec, _ []faults.Node) (faults.Effect, error) {
	if chaos.Does(s.Kind, chaos.Holding) {
		return c.newHoldFault(s)
	}
	f := &linkFault{c: c, spec: s}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkFaults = append(c.linkFaults, f)
	return f, nil
}

func (f *linkFault) Inject(ctx context.Context) ([]history.Evidence, error) {
	switch chaos.KindOf(f.spec.Kind).Class {
	case chaos.Resetting:
		return f.c.reset(ctx, f)
	case chaos.Shaping:
		return f.c.disturb(ctx, f)
	}
	return f.c.partition(ctx, f)
}

func (f *linkFault) Probe(ctx context.Context) (evidence []history.Evidence, err error) {
	f.state.Lock()
	defer f.state.Unlock()
	var errs []error
	add := func(e history.Evidence, err error) {
		if err != nil {
			errs = append(errs, err)
		} else if e.What != "" {
			evidence = append(evidence, e)
		}
	}
	for _, l := range f.held {
		add(l.shut())
	}
	if !f.settled {
		if err := f.c.bypassed(slices.Concat(bare(f.held), f.reset, f.shaped)); err != nil {
			errs = append(errs, fmt.Errorf("%w: %w", err, chaos.ErrLapsed))
		}
		for _, l := range f.reset {
			if !f.c.unused(l) {
				add(f.stillReset(ctx, l))
			}
		}
		for _, l := range f.shaped {
			add(l.stillSlow(f.spec))
		}
	}
	return evidence, errors.Join(errs...)
}

func (f *linkFault) Release(context.Context) error { return f.release() }

func (f *linkFault) Heal(ctx context.Context) ([]history.Evidence, error) {
	released := f.release()
	f.state.Lock()
	held := f.held
	f.state.Unlock()
	flowing, err := f.c.flowing(ctx, bare(held))
	quick, quickErr := f.c.quick(ctx, f)
	return append(flowing, quick...), errors.Join(released, err, quickErr)
}

func (f *linkFault) Abandon() { f.endRepeat() }
