package faults

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/nodeclock"
)

// clocked is a Node whose wall clock can be displaced.
type clocked interface {
	// SetClock gives the clock an offset from the real time, in this life and those after it.
	SetClock(ctx context.Context, offset time.Duration) error
	// Clock opens a reader of the server's own time.
	Clock() (*nodeclock.Reader, error)
}

// clockReader is a nodeclock.Reader, or a test's stand-in.
type clockReader interface {
	Read(ctx context.Context) (nodeclock.Lead, error)
	Close()
}

const (
	// readingTime is how long a node gets to show its time. Its topic may have to be created first.
	readingTime = 15 * time.Second
	// mostReadings bounds the tries for a response that is quick enough to show a small step.
	mostReadings = 300
)

// stepping displaces wall clocks until it is healed, or back and forth.
type stepping struct {
	nodes     []Node
	by, every time.Duration
	open      func(Node) (clockReader, error)

	over context.Context // ends when the fault is released
	end  context.CancelFunc

	mu     sync.Mutex // held during a step
	offset time.Duration
	steps  int64
	failed error // of a step of the alternation
}

func newStepping(s chaos.Spec, targets []Node) (Effect, error) {
	if _, can := targets[0].(clocked); !can {
		return nil, errors.New("the driver cannot step clocks")
	}
	f := &stepping{nodes: targets, by: s.By, every: s.Every, open: func(n Node) (clockReader, error) { return n.(clocked).Clock() }}
	f.over, f.end = context.WithCancel(context.Background())
	if _, err := hits(targets); err != nil { // a drawn step may meet another fault
		return nil, fmt.Errorf("%w: %w", err, chaos.ErrMissed)
	}
	return f, nil
}

// Inject gives the step as the evidence's Count, in ns, and Heal the number of steps. Checkers
// bound their excuses by these.
func (f *stepping) Inject(ctx context.Context) (evidence []history.Evidence, err error) {
	readers, before := map[Node]clockReader{}, map[Node]nodeclock.Lead{}
	for _, n := range f.nodes {
		r, err := f.open(n)
		if err != nil {
			return evidence, err
		}
		defer r.Close()
		lead, err := readLead(ctx, r, func(l nodeclock.Lead) bool { return l.Most-l.Least < f.by.Abs()/2 })
		if errors.Is(err, nodeclock.ErrUntold) {
			return evidence, fmt.Errorf("%w: %w", chaos.ErrNotOffered, err)
		} else if err != nil {
			return evidence, fmt.Errorf("reading the clock of %s: %w", nameOf(n), err)
		}
		readers[n], before[n] = r, lead
		evidence = append(evidence, Seen("before", int64(f.by), "%s stamps records %s", nameOf(n), leadWords(lead)))
	}
	if err := f.step(ctx, f.by); err != nil {
		return evidence, err
	}
	during, err := Each(f.nodes, func(n Node) ([]history.Evidence, error) { return f.confirm(ctx, n, readers[n], before[n]) })
	switch {
	case err != nil && during != nil: // the fault has happened to the others, and must be recorded
		err = errors.New(err.Error())
	case err != nil: // nobody heals a fault that is left out
		err = errors.Join(err, f.Release(context.WithoutCancel(ctx)))
	case f.every > 0:
		go f.alternate()
	}
	return append(evidence, during...), err
}

// confirm looks for the step in a node's own time.
func (f *stepping) confirm(ctx context.Context, n Node, r clockReader, before nodeclock.Lead) ([]history.Evidence, error) {
	movedBy := func(now nodeclock.Lead, by time.Duration) bool { // as far as the bounds can tell
		return now.Least <= before.Most+by && now.Most >= before.Least+by
	}
	now, err := readLead(ctx, r, func(l nodeclock.Lead) bool { return !movedBy(l, 0) || !movedBy(l, f.by) })
	switch stepped, stayed := movedBy(now, f.by), movedBy(now, 0); {
	case err != nil:
		return nil, fmt.Errorf("reading the clock of %s after the step: %w", nameOf(n), err)
	case stepped && stayed:
		return nil, fmt.Errorf("%s responds too slowly to show a step of %v: %w", nameOf(n), f.by, chaos.ErrMissed)
	case stayed:
		return nil, fmt.Errorf("%w: %s ignores %s, and still stamps records %s", chaos.ErrNotOffered, nameOf(n), nodeclock.Package, leadWords(now))
	case !stepped:
		return nil, fmt.Errorf("%s stamps records %s, which a step of %v does not explain", nameOf(n), leadWords(now), f.by)
	}
	return []history.Evidence{Seen("during", int64(f.by), "%s: its clock jumped by %v, and it stamps records %s", nameOf(n), f.by, leadWords(now))}, nil
}

// readLead narrows the bounds until they are enough, or the tries are used up.
func readLead(ctx context.Context, r clockReader, enough func(nodeclock.Lead) bool) (nodeclock.Lead, error) {
	ctx, cancel := context.WithTimeout(ctx, readingTime)
	defer cancel()
	var lead nodeclock.Lead
	for readings := 0; readings < mostReadings; {
		next, err := r.Read(ctx)
		if err != nil {
			if !errors.Is(err, nodeclock.ErrUntold) && concurrent.Sleep(ctx, 5*lookEvery) == nil {
				continue
			}
			if readings == 0 {
				return lead, err
			}
			break
		}
		// Bounds that exclude each other show that the clock has moved meanwhile.
		if readings > 0 && next.Least <= lead.Most && next.Most >= lead.Least {
			next = nodeclock.Lead{Least: max(lead.Least, next.Least), Most: min(lead.Most, next.Most)}
		}
		if lead, readings = next, readings+1; enough(lead) {
			break
		}
	}
	return lead, nil
}

func leadWords(l nodeclock.Lead) string {
	return fmt.Sprintf("%+.4f to %+.4f s from the real time", l.Least.Seconds(), l.Most.Seconds())
}

// step sets all clocks. After the release it only sets them right.
func (f *stepping) step(ctx context.Context, offset time.Duration) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if offset != 0 && f.over.Err() != nil {
		return errors.New("it has been healed")
	}
	if offset == 0 && f.offset == 0 {
		return nil
	}
	_, err := Each(f.nodes, func(n Node) ([]history.Evidence, error) { return nil, n.(clocked).SetClock(ctx, offset) })
	if err != nil {
		f.offset = f.by // some may be displaced
		return fmt.Errorf("stepping clocks: %w", err)
	}
	f.offset = offset
	f.steps++
	return nil
}

func (f *stepping) alternate() {
	for next := time.Duration(0); concurrent.Sleep(f.over, f.every) == nil; next = f.by - next {
		if err := f.step(context.Background(), next); err != nil {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.failed = err
			return
		}
	}
}

func (f *stepping) Probe(context.Context) ([]history.Evidence, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed != nil && f.over.Err() == nil {
		return nil, fmt.Errorf("%w: %w", chaos.ErrLapsed, f.failed)
	}
	return []history.Evidence{Seen("during", int64(f.by), "the offset is %v, after step %d", f.offset, f.steps)}, nil
}

func (f *stepping) Release(ctx context.Context) error {
	f.end()
	return f.step(ctx, 0)
}

// Heal does not ask the nodes, which another fault may have taken away. They have shown that they
// follow their offset.
func (f *stepping) Heal(ctx context.Context) ([]history.Evidence, error) {
	if err := f.Release(ctx); err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return []history.Evidence{Seen("after", f.steps, "the offset is 0s again, after %d steps", f.steps)}, nil
}

func (f *stepping) Abandon() { f.end() }
