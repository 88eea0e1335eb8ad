package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
	"soak/internal/concurrent"
)

// Config is what an Injector works with.
type Config struct {
	Run     string // its id
	Set     *Set
	Brokers map[int32]*Broker
	Answers func(ctx context.Context, broker int32) error // asks as a client does
	Logf    func(format string, args ...any)
}

// Injector breaks brokers in pods. Its methods are those of chaos.Cluster and chaos.Stopper.
type Injector struct {
	c          Config
	ephemerals *ephemerals

	mu      sync.Mutex
	faults  map[int]*fault // that are not healed
	closed  bool
	changed error // a broker has come back with another image
}

// blow is a kind of fault on one broker.
type blow interface {
	// strike returns once the pod shows the effect.
	strike(ctx context.Context, b *Broker) ([]history.Evidence, error)
	probe() ([]history.Evidence, error)
	// heal undoes what strike may have done. It is repeated after an error.
	heal(ctx context.Context) ([]history.Evidence, error)
}

type hit struct {
	blow
	id     int32
	broker *Broker // as it was just before
	struck bool    // there may be something to undo
}

type fault struct {
	hits     []*hit
	stop     context.CancelFunc
	injected chan struct{} // closed when Inject has ended
	healing  sync.Mutex
}

// NewInjector touches nothing yet.
func NewInjector(c Config) *Injector {
	return &Injector{c: c, ephemerals: newEphemerals(c.Run, c.Logf), faults: map[int]*fault{}}
}

func (in *Injector) blowOf(kind string) blow {
	switch kind {
	case chaos.Kill:
		return &kill{}
	case chaos.Stop:
		return &eviction{}
	case chaos.Pause:
		return &pause{}
	case chaos.Partition:
		return &partition{set: in.c.Set, ephemerals: in.ephemerals}
	}
	return nil
}

// begin notes a fault before anything is done, so that it can be healed from any point.
func (in *Injector) begin(s chaos.Spec, stop context.CancelFunc) (*fault, error) {
	f := &fault{stop: stop, injected: make(chan struct{})}
	for _, id := range s.Nodes {
		h := &hit{blow: in.blowOf(s.Kind), id: id}
		if h.blow == nil || in.c.Brokers[id] == nil {
			return nil, fmt.Errorf("there is no pod to %s broker %d in", s.Kind, id)
		}
		f.hits = append(f.hits, h)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.changed != nil {
		return nil, in.changed
	}
	if in.closed || len(in.faults) > 0 {
		return nil, errors.New("another fault has not been healed, or the run is ending")
	}
	in.faults[s.ID] = f
	return f, nil
}

// Inject hits no broker unless all of the fault's answer, and their pods still allow it.
func (in *Injector) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f, err := in.begin(s, cancel)
	if err != nil {
		return nil, err
	}
	defer close(f.injected)
	before, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) {
		b, err := in.c.Brokers[h.id].again(ctx)
		if err == nil {
			err = in.c.Brokers[h.id].imageChanged(b.Pod)
		}
		if err == nil {
			err = b.unsafe(ctx, s.Kind)
		}
		if err == nil {
			err = in.awaitAnswer(ctx, h.id, askWithin)
		}
		if err != nil {
			return nil, fmt.Errorf("pod %s: %w", in.c.Brokers[h.id].pod, err)
		}
		h.broker = b
		return seen("before", 0, "broker %d answers, and is process %d of the pod %s", h.id, b.process.pid, b.pod), nil
	})
	if err != nil {
		return before, err
	}
	during, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) {
		h.struck = true
		return in.strike(ctx, h, s.Kind)
	})
	return append(before, during...), err
}

func (in *Injector) strike(ctx context.Context, h *hit, kind string) ([]history.Evidence, error) {
	evidence, err := h.strike(ctx, h.broker)
	if err != nil {
		return evidence, fmt.Errorf("pod %s: %w", h.broker.pod, err)
	}
	// After the other kinds a broker may answer rightly: it is back, or the forward passes the rules.
	if kind == chaos.Pause && in.c.Answers(ctx, h.id) == nil {
		return evidence, fmt.Errorf("%w: broker %d still answers without process %d of the pod %s", chaos.ErrElsewhere, h.id, h.broker.process.pid, h.broker.pod)
	}
	return evidence, nil
}

func (in *Injector) find(id int) *fault {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.faults[id]
}

// Probe reads what the pods have last reported.
func (in *Injector) Probe(_ context.Context, id int) ([]history.Evidence, error) {
	f := in.find(id)
	if f == nil {
		return nil, nil
	}
	<-f.injected
	return faults.Each(f.hits, (*hit).probe)
}

// Heal returns once the brokers answer. It ends an injection that is under way.
func (in *Injector) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	f := in.find(id)
	if f == nil {
		return nil, nil
	}
	f.stop()
	<-f.injected
	f.healing.Lock()
	defer f.healing.Unlock()
	evidence, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) {
		if !h.struck {
			return nil, nil
		}
		evidence, err := h.heal(ctx)
		if err == nil {
			err = in.awaitAnswer(ctx, h.id, time.Hour)
		}
		if err != nil {
			return evidence, fmt.Errorf("pod %s: %w", h.broker.pod, err)
		}
		h.struck = false
		evidence = append(evidence, in.compareImage(ctx, h)...)
		return append(evidence, faults.Seen("after", 0, "broker %d answers again", h.id)), nil
	})
	if err == nil {
		in.mu.Lock()
		defer in.mu.Unlock()
		delete(in.faults, id)
	}
	return evidence, err
}

// compareImage keeps all further faults from being injected if a broker has another image now.
func (in *Injector) compareImage(ctx context.Context, h *hit) []history.Evidence {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	now, err := getPod(ctx, h.broker.kubectl, h.broker.pod)
	if err != nil {
		return nil // it is compared again before its next fault
	}
	if err = in.c.Brokers[h.id].imageChanged(now); err == nil {
		return nil
	}
	in.c.Logf("%v: nothing more is broken", err)
	in.mu.Lock()
	defer in.mu.Unlock()
	in.changed = err
	return seen("after", 0, "%v", err)
}

// HealAll heals what is left.
func (in *Injector) HealAll(ctx context.Context) error {
	in.mu.Lock()
	ids := slices.Collect(maps.Keys(in.faults))
	in.mu.Unlock()
	_, err := faults.Each(ids, func(id int) ([]history.Evidence, error) { return in.Heal(ctx, id) })
	return err
}

// Close heals what is left, and ends the ephemeral containers.
func (in *Injector) Close(ctx context.Context) error {
	in.mu.Lock()
	in.closed = true
	in.mu.Unlock()
	defer in.ephemerals.end(ctx)
	return in.HealAll(ctx)
}

// GracePeriod is the longest of the pods that a stop evicts.
func (in *Injector) GracePeriod(s chaos.Spec) (longest time.Duration) {
	for _, id := range s.Nodes {
		if b := in.c.Brokers[id]; b != nil && s.Kind == chaos.Stop {
			longest = max(longest, min(time.Duration(b.Pod.Spec.TerminationGracePeriodSeconds)*time.Second, chaos.LongestStop))
		}
	}
	return longest
}

// Forced reports whether the kubelet had to kill a broker of the stop that was just injected.
func (in *Injector) Forced(s chaos.Spec) bool {
	f := in.find(s.ID)
	return f != nil && slices.ContainsFunc(f.hits, func(h *hit) bool {
		e, is := h.blow.(*eviction)
		return is && e.forced
	})
}

func (in *Injector) awaitAnswer(ctx context.Context, id int32, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	return await(ctx, func() error {
		if err := in.c.Answers(ctx, id); err != nil {
			return fmt.Errorf("broker %d does not answer: %w", id, err)
		}
		return nil
	})
}

// await repeats a check until it passes. If ctx ends first, the error says what was lacking.
func await(ctx context.Context, check func() error) error {
	const every = 500 * time.Millisecond
	var lacking error
	for {
		err := check()
		if err == nil {
			return nil
		}
		if ctx.Err() == nil || lacking == nil {
			lacking = err
		}
		if concurrent.Sleep(ctx, every) != nil {
			return lacking
		}
	}
}

func seen(phase string, count int64, format string, args ...any) []history.Evidence {
	return []history.Evidence{faults.Seen(phase, count, format, args...)}
}
