package faults

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// ending kills nodes, or stops them in order. Healing starts them.
type ending struct {
	kind string
	hits []hit
	dump bool

	observe func(history.Body)
	taken   *takeovers
}

func (e *Engine) newEnding(s chaos.Spec, targets []Node) (Effect, error) {
	hits, err := hits(targets)
	return &ending{kind: s.Kind, hits: hits, dump: s.DumpThreads, observe: e.c.Observe, taken: &e.taken}, err
}

// Inject sends the signal to all targets before it waits for any.
func (f *ending) Inject(ctx context.Context) ([]history.Evidence, error) {
	evidence, err := beforeEnd(ctx, f.hits)
	if err != nil {
		return evidence, err
	}
	during, err := Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if f.dump {
			return dumpAndKill(ctx, h)
		}
		asked := chaos.KindOf(f.kind).Asked
		how, err := end(ctx, h.Node, h.life, f.kind, stopReports{observe: f.observe, transition: true})
		if err != nil && asked && f.taken.has(h.life) && over(h.life) && h.life.Killed() {
			return []history.Evidence{Seen("during", 0, "%s ended: another fault killed it while it shut down", nameOf(h))}, nil
		}
		if err != nil {
			return nil, err
		}
		what := "ended"
		if asked && !h.life.Killed() {
			what = "ended by itself after " + stopSignal(h.life)
		}
		return []history.Evidence{Seen("during", 0, "%s %s: %s", nameOf(h), what, how)}, nil
	})
	return append(evidence, during...), err
}

// dumping is a life that can print its threads.
type dumping interface {
	// DumpThreads is servers.Collector.DumpThreads.
	DumpThreads(ctx context.Context) string
}

// dumpAndKill accepts any end of the node, as a Go server exits after its dump.
func dumpAndKill(ctx context.Context, h hit) (evidence []history.Evidence, err error) {
	h.life.Expect()
	if life, can := h.life.(dumping); can {
		if blocked := life.DumpThreads(ctx); blocked != "" {
			evidence = append(evidence, Seen("before", 0, "%s%s: %s", chaos.ThreadsEvidence, nameOf(h), blocked))
		}
	}
	failed := h.life.Signal(ctx, syscall.SIGKILL) // no matter, if it has ended already
	select {
	case <-h.life.Ended():
		return append(evidence, Seen("during", 0, "%s ended: %s", nameOf(h), h.life.Status())), nil
	case <-ctx.Done():
		return evidence, fmt.Errorf("no evidence that %s ended: %w", nameOf(h), errors.Join(failed, ctx.Err()))
	}
}

// beforeEnd says how the nodes are that a fault is about to end, and refuses those that it must not. A
// frozen one goes on first: on some systems it would not die.
func beforeEnd(ctx context.Context, hits []hit) (evidence []history.Evidence, err error) {
	for _, h := range hits {
		if err := h.MayEnd(); err != nil {
			return nil, err
		}
	}
	for _, h := range hits {
		s, err := h.life.State(ctx)
		if err == nil && s.Frozen {
			err = h.life.Thaw(ctx)
		}
		if err != nil {
			return evidence, err
		}
		evidence = append(evidence, Seen("before", int64(h.boot), "%s, boot %d: %s", nameOf(h), h.boot, s.Words))
	}
	return evidence, nil
}

// end ends a life in the way of a kind of fault, and checks that it ended as it was told to. A kill
// needs no reports.
func end(ctx context.Context, n Node, l Life, kind string, reports stopReports) (how string, err error) {
	signal, name := syscall.SIGKILL, "SIGKILL"
	asked := chaos.KindOf(kind).Asked
	if asked {
		signal, name = syscall.SIGTERM, stopSignal(l)
	}
	l.Expect()
	if err := l.Signal(ctx, signal); err != nil {
		return "", fmt.Errorf("sending %s to %s: %w", name, nameOf(n), err)
	}
	began := time.Now()
	if asked && reports.transition {
		reports.observe(&history.TransitionSeen{Of: n.ID(), What: history.ShuttingDown})
	}
	var late <-chan time.Time
	if p, is := l.(Impatient); is && asked && p.StopWithin() > 0 {
		late = time.After(p.StopWithin())
	}
	select {
	case <-l.Ended():
	case <-late:
		reports.hung(ctx, n, l, began)
		return force(ctx, n, l)
	case <-ctx.Done():
		if asked && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			reports.hung(context.WithoutCancel(ctx), n, l, began)
		}
		return "", fmt.Errorf("no evidence that %s ended: %w", nameOf(n), ctx.Err())
	}
	if asked && !l.InOrder() || !asked && !l.Killed() {
		return "", fmt.Errorf("%s was to end by %s and ended of something else: %s", nameOf(n), name, l.Status())
	}
	return l.Status(), nil
}

// stopReports record the course of an orderly stop.
type stopReports struct {
	observe    func(history.Body)
	transition bool // its beginning is recorded too, so that faults can be aimed at it
}

// inspectable is a life that can say where its stop hangs.
type inspectable interface {
	HungStop(ctx context.Context) string
}

// hung records what is seen of a node that has not stopped in time. The checker no-crash decides
// whether the node is to blame.
func (r stopReports) hung(ctx context.Context, n Node, l Life, began time.Time) {
	seen := "its process lives, and does not respond to clients"
	if n.Answers(ctx) {
		seen = "it still responds to clients"
	}
	if life, is := l.(inspectable); is {
		seen += "; " + life.HungStop(ctx)
	}
	line := fmt.Sprintf("after %v; %s", time.Since(began).Truncate(time.Second), seen)
	r.observe(&history.LogLine{Of: n.ID(), What: "no_stop", Line: servers.Quote([]byte(line))})
}

// stopSignal names the signal of an orderly stop. A user's container may have its own.
func stopSignal(l Life) string {
	if own, has := l.(interface{ StopSignal() string }); has {
		return own.StopSignal()
	}
	return "SIGTERM"
}

// Impatient is a life of a server that may take for ever to end in order: Kafka's nodes wait for the
// others.
type Impatient interface {
	// StopWithin is how long it has after SIGTERM, 0 for as long as it takes.
	StopWithin() time.Duration
}

// force kills a node that did not stop in time, as service managers do.
func force(ctx context.Context, n Node, l Life) (how string, err error) {
	if err := l.Signal(ctx, syscall.SIGKILL); err != nil {
		return "", fmt.Errorf("killing %s, which did not stop: %w", nameOf(n), err)
	}
	select {
	case <-l.Ended():
		return l.Status() + ", as it had not stopped in time", nil
	case <-ctx.Done():
		return "", fmt.Errorf("no evidence that %s ended: %w", nameOf(n), ctx.Err())
	}
}

func (f *ending) Probe(context.Context) ([]history.Evidence, error) {
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if f.yields(h) {
			return nil, nil
		}
		return h.down()
	})
}

// yields reports whether an aimed fault has taken over a node that this one was stopping.
func (f *ending) yields(h hit) bool { return chaos.KindOf(f.kind).Asked && f.taken.has(h.life) }

func (f *ending) Release(context.Context) error { return nil }

func (f *ending) Heal(ctx context.Context) ([]history.Evidence, error) {
	return Each(f.hits, func(h hit) ([]history.Evidence, error) {
		if f.yields(h) {
			return leftToAnother(h, "was killed while it shut down"), nil
		}
		return startAgain(ctx, []hit{h})
	})
}

func (f *ending) Abandon() {}

// startAgain starts nodes that a fault has ended, all at once. One to which the fault did not come is left
// alone.
func startAgain(ctx context.Context, hits []hit) ([]history.Evidence, error) {
	return Each(hits, func(h hit) ([]history.Evidence, error) {
		if h.present() {
			if !h.life.Expected() {
				return nil, nil
			}
			// It did not end when it was told to.
			err := h.life.Signal(ctx, syscall.SIGKILL)
			select {
			case <-h.life.Ended():
			case <-ctx.Done():
				return nil, fmt.Errorf("killing %s, which did not stop: %w, %w", nameOf(h), ctx.Err(), err)
			}
		}
		switch err := h.Start(ctx); {
		case errors.Is(err, ErrEndedByFault):
			return leftToAnother(h, "was ended again while it started"), nil
		case err != nil:
			return nil, err
		}
		boot, err := h.WaitBoot(ctx, h.boot)
		if err != nil {
			return nil, err
		}
		return []history.Evidence{Seen("after", int64(boot), "%s has started again: boot %d, was %d", nameOf(h), boot, h.boot)}, nil
	})
}
