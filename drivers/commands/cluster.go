package commands

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/history"
)

// Config is what a Cluster works with.
type Config struct {
	Brokers []Broker
	// Answers asks a broker as a client does; nil: it has answered. It gives up by itself soon: a
	// broker that stands still never answers. It may be called from any goroutine.
	Answers func(ctx context.Context, broker int32) error
}

// Cluster carries out faults. It is safe for concurrent use.
type Cluster struct {
	brokers []Broker
	answers func(ctx context.Context, broker int32) error

	mu     sync.Mutex
	faults map[int]*fault
	closed bool
}

// fault is one that was injected.
type fault struct {
	kind string
	hits []*hit
	stop context.CancelFunc // ends the injection
	done chan struct{}      // closed when the injection has ended: then hits are Heal's

	mu   sync.Mutex  // held by Heal from beginning to end
	over atomic.Bool // it was healed, or struck no broker
}

// New makes a Cluster. It runs nothing yet.
func New(c Config) *Cluster {
	return &Cluster{brokers: c.Brokers, answers: answering(c), faults: map[int]*fault{}}
}

// Inject implements chaos.Cluster. A broker that does not answer is not hit: it would prove
// nothing, and may be the one too many.
func (c *Cluster) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f, err := c.prepare(s, cancel)
	if err != nil {
		return nil, fmt.Errorf("injecting fault %d (%s): %w", s.ID, s.Kind, err)
	}
	defer close(f.done)
	evidence, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) {
		if why := c.look(ctx, h.ID); why != nil {
			return nil, fmt.Errorf("broker %d does not answer: %w", h.ID, why)
		}
		return []history.Evidence{faults.Seen("before", 0, "broker %d answers", h.ID)}, nil
	})
	f.over.Store(err != nil)
	if err == nil {
		var during []history.Evidence
		during, err = faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) { return c.strike(ctx, h, s.Kind) })
		evidence = append(evidence, during...)
	}
	if err != nil {
		err = fmt.Errorf("injecting fault %d (%s): %w", s.ID, s.Kind, err)
	}
	return evidence, err
}

// prepare notes a fault before anything is done, so that it can be undone from any point.
func (c *Cluster) prepare(s chaos.Spec, stop context.CancelFunc) (*fault, error) {
	f := &fault{kind: s.Kind, stop: stop, done: make(chan struct{})}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(s.Nodes))) {
		i := slices.IndexFunc(c.brokers, func(b Broker) bool { return b.ID == id })
		if i < 0 || c.brokers[i].command(s.Kind) == "" {
			return nil, fmt.Errorf("there is no command to %s broker %d", s.Kind, id)
		}
		f.hits = append(f.hits, &hit{Broker: c.brokers[i]})
	}
	if len(f.hits) == 0 {
		return nil, errors.New("it has no target")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.faults[s.ID] != nil {
		return nil, errors.New("it has been injected before, or the cluster is closing")
	}
	for id, other := range c.faults {
		for _, h := range other.hits {
			if !other.over.Load() && slices.Contains(s.Nodes, h.ID) {
				return nil, fmt.Errorf("fault %d on broker %d has not been healed", id, h.ID)
			}
		}
	}
	c.faults[s.ID] = f
	return f, nil
}

func (c *Cluster) find(id int) (*fault, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.faults[id]; f != nil {
		return f, nil
	}
	return nil, errors.New("it has not been injected")
}

// Probe implements chaos.Cluster.
func (c *Cluster) Probe(ctx context.Context, id int) ([]history.Evidence, error) {
	f, err := c.find(id)
	if err != nil {
		return nil, fmt.Errorf("probing fault %d: %w", id, err)
	}
	evidence, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) {
		why := c.answers(ctx, h.ID)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case why != nil:
			return []history.Evidence{faults.Seen("during", 0, "broker %d does not answer: %v", h.ID, why)}, nil
		case f.kind != chaos.Pause && h.Returns():
			return nil, nil
		}
		return nil, fmt.Errorf("broker %d answers: %w", h.ID, chaos.ErrLapsed)
	})
	if err != nil {
		err = fmt.Errorf("probing fault %d: %w", id, err)
	}
	return evidence, err
}

// Heal implements chaos.Cluster. It ends an injection that is under way.
func (c *Cluster) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	f, err := c.find(id)
	if err != nil {
		return nil, fmt.Errorf("healing fault %d: %w", id, err)
	}
	f.stop()
	<-f.done
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.over.Load() {
		return nil, nil
	}
	evidence, err := faults.Each(f.hits, func(h *hit) ([]history.Evidence, error) { return c.heal(ctx, h, f.kind) })
	if err != nil {
		return evidence, fmt.Errorf("healing fault %d (%s): %w", id, f.kind, err)
	}
	f.over.Store(true)
	return evidence, nil
}

// HealAll heals all faults at once: a broker may need another one to start.
func (c *Cluster) HealAll(ctx context.Context) error {
	c.mu.Lock()
	ids := slices.Sorted(maps.Keys(c.faults))
	c.mu.Unlock()
	_, err := faults.Each(ids, func(id int) ([]history.Evidence, error) { return c.Heal(ctx, id) })
	return err
}

// Close heals what is left, and takes no more faults.
func (c *Cluster) Close(ctx context.Context) error {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	return c.HealAll(ctx)
}
