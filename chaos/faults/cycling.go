package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/text/english"
)

const (
	// stepLimit bounds one step of a cycle of the reference broker: an end, a start, the wait for an answer.
	stepLimit = 15 * time.Second

	// keep bounds the evidence that waits to be taken: a second's worth is some pieces.
	keep = 100
)

// cycling ends nodes and starts them again by itself: a rolling restart, or a crash loop. It runs
// in a goroutine of its own until it is done or ended. What it has ended and not started again when
// it is cut short, Heal starts.
type cycling struct {
	spec   chaos.Spec
	hits   []hit
	limit  time.Duration   // of one step
	ctx    context.Context // of the goroutine
	cancel context.CancelFunc

	observe func(history.Body)

	began chan struct{} // closed when the first node has ended
	once  sync.Once
	hurry chan struct{} // closed: wait no more between nodes
	done  chan struct{} // closed when the goroutine has ended; nil before it has begun

	mu       sync.Mutex
	evidence []history.Evidence // not taken yet
	ends     int
	starts   int
	err      error
	over     bool // its end has been told of
}

func newCycling(s chaos.Spec, targets []Node, limit time.Duration, observe func(history.Body)) (Effect, error) {
	hits, err := hits(targets)
	f := &cycling{spec: s, hits: hits, limit: limit, began: make(chan struct{}), hurry: make(chan struct{})}
	f.observe = observe
	f.ctx, f.cancel = context.WithCancel(context.Background())
	return f, err
}

func (f *cycling) Inject(ctx context.Context) ([]history.Evidence, error) {
	evidence, err := beforeEnd(ctx, f.hits)
	if err != nil {
		return evidence, err
	}
	done := make(chan struct{})
	f.mu.Lock()
	f.done = done
	f.mu.Unlock()
	go func() {
		defer close(done)
		run := f.crash
		if f.spec.Kind == chaos.Rolling {
			run = f.roll
		}
		if err := run(f.ctx); f.ctx.Err() == nil { // that it was cut short is no failure of its own
			f.mu.Lock()
			f.err = err
			f.mu.Unlock()
		}
	}()
	select {
	case <-f.began:
	case <-done:
		err = f.failed()
	case <-ctx.Done():
		err = fmt.Errorf("no evidence that n%d ended: %w", f.hits[0].ID(), ctx.Err())
	}
	return append(evidence, f.take()...), err
}

// roll stops and starts one node after the other. The next follows once the last has started and
// answers clients, and Every has passed since the last was stopped.
func (f *cycling) roll(ctx context.Context) error {
	for i, h := range f.hits {
		stopped := time.Now()
		if err := f.restart(ctx, h.Node, chaos.Stop); err != nil {
			return err
		}
		for !h.Answers(ctx) {
			if time.Since(stopped) > 2*f.limit {
				return fmt.Errorf("n%d does not answer clients after its restart", h.ID())
			}
			if err := pause(ctx, lookEvery, nil); err != nil {
				return err
			}
		}
		f.see(0, "n%d answers clients again", h.ID())
		if i < len(f.hits)-1 {
			if err := pause(ctx, f.spec.Every-time.Since(stopped), f.hurry); err != nil {
				return err
			}
		}
	}
	return nil
}

// crash kills and starts all nodes, again and again, each time when Every has passed since the time
// before and they have started.
func (f *cycling) crash(ctx context.Context) error {
	for {
		killed := time.Now()
		if _, err := Each(f.hits, func(h hit) ([]history.Evidence, error) { return nil, f.restart(ctx, h.Node, chaos.Kill) }); err != nil {
			return err
		}
		if err := pause(ctx, f.spec.Every-time.Since(killed), f.hurry); err != nil {
			return err
		}
		if concurrent.IsClosed(f.hurry) {
			return nil
		}
	}
}

// restart ends a node in the way of a kind of fault, and starts it.
func (f *cycling) restart(ctx context.Context, n Node, kind string) error {
	step, cancel := context.WithTimeout(ctx, f.limit)
	defer cancel()
	l, up := n.Life()
	if !up {
		return fmt.Errorf("n%d is not running", n.ID())
	}
	was := l.Boot()
	how, err := end(step, n, l, kind, stopReports{observe: f.observe})
	if err != nil {
		return err
	}
	f.count(&f.ends)
	f.see(0, "n%d ended: %s", n.ID(), how)
	f.once.Do(func() { close(f.began) })
	start, cancelStart := context.WithTimeout(ctx, f.limit)
	defer cancelStart()
	if err := n.Start(start); err != nil {
		return err
	}
	f.count(&f.starts)
	l, _ = n.Life()
	f.see(int64(l.Boot()), "n%d has started again: boot %d, was %d", n.ID(), l.Boot(), was)
	return nil
}

func (f *cycling) count(what *int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	*what++
}

func (f *cycling) see(count int64, format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.evidence) < keep {
		f.evidence = append(f.evidence, Seen("during", count, format, args...))
	}
}

func (f *cycling) take() []history.Evidence {
	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.evidence
	f.evidence = nil
	return e
}

func (f *cycling) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// Probe gives what was seen since the last look. An error says that the cycle has ended before its
// time: a node did not come back, or the cycle was cut short.
func (f *cycling) Probe(context.Context) ([]history.Evidence, error) {
	err := cmp.Or(f.failed(), f.ctx.Err())
	if err != nil {
		err = fmt.Errorf("%w: %w", chaos.ErrLapsed, err)
	}
	return f.take(), err
}

func (f *cycling) Release(context.Context) error {
	f.Abandon()
	return nil
}

// Heal has the cycle come to its end without further waiting, a crash loop after its present
// restart. Where ctx ends first it is cut short. Nodes that it left down are started, whatever
// became of it.
func (f *cycling) Heal(ctx context.Context) ([]history.Evidence, error) {
	evidence, err := f.finish(ctx)
	started, startErr := startAgain(ctx, f.hits)
	return append(evidence, started...), errors.Join(err, startErr)
}

// finish tells of the cycle's end once: where a step has failed, the next try only starts the nodes.
func (f *cycling) finish(ctx context.Context) ([]history.Evidence, error) {
	f.mu.Lock()
	done, told := f.done, f.over
	f.over = true
	f.mu.Unlock()
	if done == nil || told {
		return nil, nil
	}
	close(f.hurry)
	select {
	case <-done:
	case <-ctx.Done():
		f.Abandon()
		return f.take(), fmt.Errorf("a restart was still under way: %w", ctx.Err())
	}
	if err := f.failed(); err != nil {
		return f.take(), err
	}
	names := english.Join(f.hits, ", ", func(h hit) string { return english.Node(h.ID()) })
	return append(f.take(), Seen("after", int64(f.starts), "%s: ended %d times, started again %d times in all", names, f.ends, f.starts)), nil
}

// Abandon ends the cycle where it is, and waits for its goroutine.
func (f *cycling) Abandon() {
	f.cancel()
	f.mu.Lock()
	done := f.done
	f.mu.Unlock()
	if done != nil {
		<-done
	}
}

// pause waits; less where hurry is closed.
func pause(ctx context.Context, d time.Duration, hurry <-chan struct{}) error {
	t := time.NewTimer(max(d, 0))
	defer t.Stop()
	select {
	case <-t.C:
	case <-hurry:
	case <-ctx.Done():
	}
	return ctx.Err()
}
