package reassign

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/connect"
)

// Config says which cluster is meant.
type Config struct {
	Open    func(...kgo.Opt) (*kgo.Client, error)
	Brokers []connect.Broker
	Topics  []string // that are moved beside the coordinators' own; nil: all
	Seed    uint64
}

// sweepEvery is how soon a throttle is lifted that a late request has set.
const sweepEvery = 2 * time.Second

// Mover carries out the reassign faults of one cluster, one at a time. It is safe for concurrent
// use.
type Mover struct {
	c       Config
	admin   admin
	brokers []int32

	life context.Context // ends with Close
	end  context.CancelFunc

	work     sync.Mutex // held by Inject, Heal and Close
	homes    map[history.TopicPartition][]int32
	doubtful map[string]throttled // topics for which a request to throttle got no answer; all empty
	sweeping task

	mu     sync.Mutex
	active *fault
}

// New makes a mover. It connects when the first fault comes.
func New(c Config) *Mover { return newMover(c, &wire{c: c, clients: map[int32]*kgo.Client{}}) }

func newMover(c Config, a admin) *Mover {
	m := &Mover{c: c, admin: a, homes: map[history.TopicPartition][]int32{}, doubtful: map[string]throttled{}}
	m.life, m.end = context.WithCancel(context.Background())
	for _, b := range c.Brokers {
		m.brokers = append(m.brokers, b.ID)
	}
	return m
}

// begin takes the mover for one call, whose context also ends with Close.
func (m *Mover) begin(ctx context.Context) (_ context.Context, done func()) {
	m.work.Lock()
	ctx, cancel := context.WithCancel(ctx)
	forget := context.AfterFunc(m.life, cancel)
	return ctx, func() {
		forget()
		cancel()
		m.work.Unlock()
	}
}

// find is the fault with this id, nil unless it is under way.
func (m *Mover) find(id int) *fault {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.active == nil || m.active.spec.ID != id {
		return nil
	}
	return m.active
}

func (m *Mover) replace(f *fault) (old *fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old, m.active = m.active, f
	return old
}

// Has reports whether the fault with this id is a reassign that is not healed.
func (m *Mover) Has(id int) bool { return m.find(id) != nil }

// Inject begins to move replicas, and returns once the cluster shows a move. An error that wraps
// chaos.ErrNotOffered says that the server cannot, and that there is nothing to heal.
func (m *Mover) Inject(ctx context.Context, s chaos.Spec) ([]history.Evidence, error) {
	ctx, done := m.begin(ctx)
	defer done()
	m.sweeping.stop()
	f := &fault{Mover: m, spec: s, began: make(chan struct{})}
	if old := m.replace(f); old != nil { // its healing was given up
		old.moves.stop()
		m.doubt(old.lists)
	}
	if err := retry(ctx, f.prepare); err != nil {
		return nil, err
	}
	evidence := []history.Evidence{seen("before", len(f.courses), fmt.Sprintf("%d partitions are to move, throttled to %d bytes a second", len(f.courses), f.rate))}
	f.moves.start(m.life, f.run)
	select {
	case <-f.began:
	case <-ctx.Done():
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.first == "" {
		return evidence, fmt.Errorf("no move was seen: %w", errors.Join(f.trouble, ctx.Err()))
	}
	return append(evidence, seen("during", 1, f.first)), nil
}

// Probe gives evidence of the moves since the last probe.
func (m *Mover) Probe(id int) []history.Evidence {
	if f := m.find(id); f != nil {
		return f.news()
	}
	return nil
}

// Heal ends a fault. After an error it may be called again.
func (m *Mover) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	ctx, done := m.begin(ctx)
	defer done()
	f := m.find(id)
	if f == nil {
		return nil, nil
	}
	evidence, err := f.heal(ctx)
	if err != nil {
		return evidence, err
	}
	m.replace(nil)
	if len(m.doubtful) > 0 {
		m.sweeping.start(m.life, m.sweep)
	}
	return evidence, nil
}

// doubt notes topics that may be throttled at any later time. A broker that was paused or cut off
// passes a request on when it is back.
func (m *Mover) doubt(lists map[string]throttled) {
	for topic := range lists {
		m.doubtful[topic] = throttled{}
	}
}

// sweep keeps such topics free. Else a replica could not catch up, and the server would be blamed.
func (m *Mover) sweep(ctx context.Context) {
	for concurrent.Sleep(ctx, sweepEvery) == nil {
		_ = m.admin.throttle(ctx, m.doubtful) // next time
	}
}

// Close stops all requests. Replicas stay where they are: the cluster is about to be removed.
func (m *Mover) Close() {
	m.end()
	m.work.Lock()
	defer m.work.Unlock()
	m.sweeping.stop()
	if f := m.replace(nil); f != nil {
		f.moves.stop()
	}
	m.admin.close()
}
