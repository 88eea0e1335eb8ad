package docker

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
)

// linkFault is a fault of links. What it has done is noted as it is done, so that it can be undone from
// any point.
type linkFault struct {
	c       *cluster
	spec    chaos.Spec
	targets []*node

	state  sync.Mutex // guards below
	cuts   []*cut
	ending bool // no cut takes the place of another any more
}

// Links implements faults.Driver.
func (c *cluster) Links(s chaos.Spec, targets []faults.Node) (faults.Effect, error) {
	if chaos.Does(s.Kind, chaos.Holding) {
		return c.newHoldFault(s)
	}
	f := &linkFault{c: c, spec: s}
	for _, t := range targets {
		f.targets = append(f.targets, t.(interface{ own() *node }).own())
	}
	for _, n := range f.targets {
		if _, up := n.running(); !up {
			return nil, fmt.Errorf("n%d is not running", n.id)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.linkFaults = append(c.linkFaults, f)
	return f, nil
}

func (f *linkFault) Inject(ctx context.Context) ([]history.Evidence, error) {
	if slows(f.spec.Kind) {
		return f.c.disturb(ctx, f, f.targets)
	}
	return f.c.partition(ctx, f, f.targets)
}

func (f *linkFault) Probe(ctx context.Context) (evidence []history.Evidence, err error) {
	f.state.Lock()
	cuts := f.cuts
	f.state.Unlock()
	var errs []error
	for _, k := range cuts {
		look := k.holds
		if slows(f.spec.Kind) {
			look = func(ctx context.Context) ([]history.Evidence, error) { return f.c.stillSlow(ctx, f, k) }
		}
		e, err := look(ctx)
		evidence, errs = append(evidence, e...), append(errs, err)
	}
	return evidence, errors.Join(errs...)
}

func (f *linkFault) Release(context.Context) error { return f.pass() }

func (f *linkFault) Heal(ctx context.Context) ([]history.Evidence, error) { return f.c.open(ctx, f) }

func (f *linkFault) Abandon() { f.abandon() }
