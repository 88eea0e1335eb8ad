package faults

import (
	"context"
	"errors"
	"fmt"

	"soak/chaos"
	"soak/history"
)

// freezing stops nodes where they are until they are healed.
type freezing struct{ hits []hit }

func newFreezing(targets []Node) (Effect, error) {
	hits, err := hits(targets)
	return &freezing{hits}, err
}

func (f *freezing) Inject(ctx context.Context) (evidence []history.Evidence, err error) {
	for _, h := range f.hits {
		s, err := h.life.State(ctx)
		if err != nil {
			return evidence, err
		}
		if s.Frozen {
			return evidence, fmt.Errorf("%s is paused already", nameOf(h))
		}
		evidence = append(evidence, Seen("before", 0, "%s: %s", nameOf(h), s.Words))
	}
	// All guards first, so that the nodes freeze at one time.
	if _, err := Each(f.hits, func(h hit) ([]history.Evidence, error) { return nil, h.life.Guard(ctx) }); err != nil {
		return evidence, err
	}
	during, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if err := h.life.Freeze(ctx); err != nil {
			return nil, fmt.Errorf("pausing %s: %w", nameOf(h), err)
		}
		s, err := h.await(ctx, true)
		if err != nil {
			return nil, fmt.Errorf("pausing %s: %w", nameOf(h), err)
		}
		return []history.Evidence{Seen("during", 0, "%s: %s", nameOf(h), s.Words)}, nil
	})
	return append(evidence, during...), err
}

// Probe looks at the lives. One that has been killed meanwhile does not go on until its node is started
// again.
func (f *freezing) Probe(ctx context.Context) ([]history.Evidence, error) {
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if !h.present() {
			return h.down()
		}
		s, err := h.life.State(ctx)
		switch {
		case !h.present():
			return h.down()
		case err != nil:
			return nil, err
		case !s.Frozen:
			return nil, fmt.Errorf("%s: %s: %w", nameOf(h), s.Words, chaos.ErrLapsed)
		}
		return []history.Evidence{Seen("during", 0, "%s: %s", nameOf(h), s.Words)}, nil
	})
}

func (f *freezing) Release(ctx context.Context) error {
	_, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if err := h.life.Thaw(ctx); err != nil && h.present() {
			return nil, fmt.Errorf("resuming %s: %w", nameOf(h), err)
		}
		return nil, nil
	})
	return err
}

func (f *freezing) Heal(ctx context.Context) ([]history.Evidence, error) {
	err := f.Release(ctx)
	evidence, seen := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		s, err := h.await(ctx, false)
		switch {
		case !h.present():
			return []history.Evidence{Seen("after", 0, "the life of %s that was paused has ended since", nameOf(h))}, nil
		case err != nil:
			return nil, fmt.Errorf("resuming %s: %w", nameOf(h), err)
		}
		return []history.Evidence{Seen("after", 0, "%s goes on: %s", nameOf(h), s.Words)}, nil
	})
	return evidence, errors.Join(err, seen)
}

func (f *freezing) Abandon() {}
