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

// damageable is a node that may be started on damaged data.
type damageable interface {
	Stored
	// MayRefuse says whether it may stop with an error from now on, without that being a crash.
	MayRefuse(bool)
}

// rotting kills nodes, flips one stored bit of each, and starts them. A node must repair the
// damage, or stop. Healing restores the bit of one that has stopped, and starts it.
type rotting struct {
	ending
	seed  uint64
	where []nodedisk.Rot // the first that has data is hit

	busy sync.Mutex // held by Inject and Heal: a run that is stopped heals without waiting

	mu      sync.Mutex
	damaged map[int32]damage
}

// damage is what was done to one node.
type damage struct {
	nodedisk.Flip
	started bool // with the flipped bit
}

func (e *Engine) newRotting(s chaos.Spec, targets []Node) (Effect, error) {
	for _, n := range targets {
		if _, own := n.(damageable); !own {
			return nil, errors.New("data is damaged only on nodes that Soak has started")
		}
	}
	where := e.rotsOf(s.Files)
	if where == nil {
		return nil, fmt.Errorf("files: %s: a profile names only the files of the kind %s", s.Files, chaos.FilesSegment)
	}
	hits, err := hits(targets)
	return &rotting{
		ending: ending{kind: s.Kind, hits: hits, observe: e.c.Observe, taken: &e.taken},
		seed:   e.c.Seed + uint64(s.ID)<<8, where: where, damaged: map[int32]damage{},
	}, err
}

// rotsOf says where a kind of file is. The reference broker verifies every byte when it starts.
func (e *Engine) rotsOf(files string) []nodedisk.Rot {
	if e.c.Slow {
		if e.c.Disk == nil || files != chaos.FilesSegment {
			return nil
		}
		return []nodedisk.Rot{{Files: e.c.Disk.Logs, Spare: e.c.Disk.Votes, Checked: true}}
	}
	in := func(pattern string) nodedisk.Rot { return nodedisk.Rot{Files: []string{pattern}} }
	return map[string][]nodedisk.Rot{
		chaos.FilesSegment:  {in("logs/*/*.log")},
		chaos.FilesRaft:     {in("raft/*.wal")},
		chaos.FilesSnapshot: {in("raft/*.snap"), in("raft/*.wal")}, // a young node has no snapshot
		chaos.FilesNode:     {in("node.json")},
	}[files]
}

func (f *rotting) note(h hit, d damage) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.damaged[h.ID()] = d
}

func (f *rotting) damageOf(h hit) (damage, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	d, is := f.damaged[h.ID()]
	return d, is
}

func (f *rotting) Inject(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	evidence, err := f.ending.Inject(ctx)
	if err != nil {
		return evidence, err
	}
	met, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		x, err := f.flip(ctx, h)
		if err != nil {
			return nil, err
		}
		flipped := Seen("during", 1, "%s: bit %d of byte %d of %s was flipped", nameOf(h), x.Bit, x.Byte, x.File)
		met, err := f.startOn(ctx, h, x)
		return append([]history.Evidence{flipped}, met...), err
	})
	return append(evidence, met...), err
}

// flip is not cut short with the injection: nobody would learn which bit to restore.
func (f *rotting) flip(ctx context.Context, h hit) (nodedisk.Flip, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	for _, rot := range f.where {
		loss, err := h.Node.(damageable).Lose(ctx, nodedisk.Job{Rot: &rot, Seed: f.seed + uint64(h.ID())})
		if err != nil {
			// The bit may have flipped all the same, and then nobody knows which to restore.
			h.Node.(damageable).MayRefuse(true)
			return loss.Flipped, fmt.Errorf("flipping a bit of %s: %w", nameOf(h), err)
		}
		if loss.Flipped.File != "" {
			return loss.Flipped, nil
		}
	}
	return nodedisk.Flip{}, fmt.Errorf("no evidence: %s has no data in %q", nameOf(h), f.where[0].Files)
}

// startOn starts a node on its damaged data, and says what it made of that.
func (f *rotting) startOn(ctx context.Context, h hit, x nodedisk.Flip) ([]history.Evidence, error) {
	f.note(h, damage{Flip: x})
	h.Node.(damageable).MayRefuse(true)
	err := h.Start(ctx)
	switch l, up := h.Life(); {
	case err == nil:
		f.note(h, damage{Flip: x, started: true})
		return []history.Evidence{Seen("during", 1, "%s has started with the flipped bit", nameOf(h))}, nil
	case !up && l != h.life:
		return []history.Evidence{Seen("during", 1, "%s refuses to start: %s", nameOf(h), l.Status())}, nil
	}
	return nil, err
}

// Probe cannot find that the fault has lapsed: a node is meant to repair the damage.
func (f *rotting) Probe(context.Context) ([]history.Evidence, error) {
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if _, up := h.Life(); up {
			return []history.Evidence{Seen("during", 0, "%s runs", nameOf(h))}, nil
		}
		return h.down()
	})
}

func (f *rotting) Heal(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		d, is := f.damageOf(h)
		switch l, up := h.Life(); {
		case !is:
			evidence, err := startAgain(ctx, []hit{h})
			if err == nil {
				h.Node.(damageable).MayRefuse(false)
			}
			return evidence, err
		case up && d.started:
			h.Node.(damageable).MayRefuse(false)
			return []history.Evidence{Seen("after", int64(l.Boot()), "%s goes on, and its files are left as they are", nameOf(h))}, nil
		case up: // its start has not ended
			if _, err := end(ctx, h.Node, l, f.kind, stopReports{}); err != nil && !over(l) {
				return nil, err
			}
		}
		return f.restore(ctx, h, d)
	})
}

// restore flips the bit of a node back that is down, and starts it.
func (f *rotting) restore(ctx context.Context, h hit, d damage) ([]history.Evidence, error) {
	n := h.Node.(damageable)
	loss, err := n.Lose(ctx, nodedisk.Job{Restore: &d.Flip})
	if err != nil {
		return nil, fmt.Errorf("restoring %s of %s: %w", d.File, nameOf(h), err)
	}
	n.MayRefuse(false)
	var evidence []history.Evidence
	var unexplained error
	if l, _ := h.Life(); loss.Restored {
		evidence = append(evidence, Seen("after", 1, "%s: the bit of %s was restored", nameOf(h), d.File))
	} else if l.StoppedByFault() { // it may be a crash that passed for a refusal, so the run must not hold
		unexplained = fmt.Errorf("%s has stopped (%s), although the damage of %s was gone", nameOf(h), l.Status(), d.File)
	}
	up, err := startAgain(ctx, []hit{h})
	return append(evidence, up...), errors.Join(unexplained, err)
}
