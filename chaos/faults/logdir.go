package faults

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/nodedisk"
)

// failingDir makes the second log directory of running nodes unusable. A broker gives a failed
// directory up until it restarts, so healing kills the node, repairs the directory, and starts it.
// Only the server can say that it has noticed: package run asks it, and so confirms the fault.
type failingDir struct {
	kind, dir string
	hits      []hit

	busy   sync.Mutex // held by Inject and Heal: a run that is stopped heals without waiting
	broken bool
}

func (e *Engine) newFailingDir(s chaos.Spec, targets []Node) (Effect, error) {
	for _, n := range targets {
		if _, own := n.(Stored); !own || e.c.LogDir == "" {
			return nil, errors.New("a directory fails only on nodes that Soak has started with two")
		}
	}
	hits, err := hits(targets)
	return &failingDir{kind: s.Kind, dir: e.c.LogDir, hits: hits}, err
}

func (f *failingDir) Inject(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	evidence, err := beforeEnd(ctx, f.hits)
	if err != nil {
		return evidence, err
	}
	// It is not cut short with the injection, or it might act after the healing.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	f.broken = true
	failed, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if _, err := h.Node.(Stored).Lose(ctx, nodedisk.Job{Fail: f.dir}); err != nil {
			return nil, fmt.Errorf("failing the directory %s of %s: %w", f.dir, nameOf(h), err)
		}
		return []history.Evidence{Seen("during", 0, "%s: a file has taken the place of the directory %s", nameOf(h), f.dir)}, nil
	})
	return append(evidence, failed...), err
}

func (f *failingDir) Probe(context.Context) ([]history.Evidence, error) {
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if h.present() {
			return nil, nil
		}
		return h.down()
	})
}

func (f *failingDir) Release(context.Context) error { return nil }

func (f *failingDir) Heal(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	if !f.broken {
		return nil, nil
	}
	return Each(f.hits, func(h hit) (evidence []history.Evidence, err error) {
		if h.present() {
			if _, err := end(ctx, h.Node, h.life, f.kind, stopReports{}); err != nil && !over(h.life) {
				return nil, err
			}
		}
		if _, up := h.Life(); !up { // else an earlier try has repaired and started it
			loss, err := h.Node.(Stored).Lose(ctx, nodedisk.Job{Repair: f.dir})
			if err != nil {
				return nil, fmt.Errorf("repairing the directory %s of %s: %w", f.dir, nameOf(h), err)
			}
			if loss.Restored {
				evidence = append(evidence, Seen("after", 0, "%s was killed, and its directory %s is back", nameOf(h), f.dir))
			}
		}
		started, err := startAgain(ctx, []hit{h})
		// The fault is over. That the node cannot start is a crash, and more tries would only repeat it.
		if l, up := h.Life(); err != nil && !up && l != h.life && !l.Expected() {
			return append(evidence, Seen("after", 0, "%s has ended while it started: %s", nameOf(h), l.Status())), nil
		}
		return append(evidence, started...), err
	})
}

func (f *failingDir) Abandon() {}
