package docker

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/docker/sidecar"
	"soak/history"
	"soak/internal/concurrent"
)

// holdFault makes one connection between two nodes late. A sidecar of one target keeps the packets
// that come in on it. Containers talk to each other directly, so nobody can tell messages apart.
type holdFault struct {
	c    *cluster
	spec chaos.Spec

	ended context.Context
	end   context.CancelFunc

	mu    sync.Mutex // held while the sidecar starts or ends
	cut   *cut
	held  *history.LateMessage
	timer *time.Timer // of the field by
}

func (c *cluster) newHoldFault(s chaos.Spec) (faults.Effect, error) {
	if s.Message != "" && !s.Pairing.Optional {
		return nil, fmt.Errorf("%w: only the driver process can tell the nodes' requests apart", chaos.ErrNotOffered)
	}
	f := &holdFault{c: c, spec: s}
	f.ended, f.end = context.WithCancel(context.Background())
	return f, nil
}

// Inject returns once a connection is held. The run loop heals a fault that has waited long enough.
func (f *holdFault) Inject(ctx context.Context) ([]history.Evidence, error) {
	armed := faults.Seen("before", 0, "waits for a connection between nodes that carries data")
	for {
		held, err := f.advance(ctx)
		switch {
		case err != nil:
			return nil, err
		case held != nil:
			return []history.Evidence{armed, {Time: held.Sent, Phase: "during", What: "held: " + held.Words(), Count: 1, Message: held}}, nil
		}
		if err := concurrent.Sleep(ctx, lookEvery); err != nil {
			return nil, fmt.Errorf("no connection carried data: %w", err)
		}
	}
}

// advance starts the sidecar once a target runs, and returns what it holds, or nil.
func (f *holdFault) advance(ctx context.Context) (*history.LateMessage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended.Err() != nil {
		return nil, chaos.ErrMissed
	}
	if f.cut == nil {
		return nil, f.begin(ctx)
	}
	if !f.cut.present() { // its node has ended
		_ = f.finish(ctx) // nobody is in that namespace, and Close removes the container
		return nil, nil
	}
	connection := f.cut.report().Held
	if connection == nil {
		return nil, f.cut.failed()
	}
	f.held = f.recordOf(connection)
	if f.spec.By > 0 {
		f.timer = time.AfterFunc(f.spec.By+rand.N(f.spec.Jitter+1), func() { _ = f.Release(ctx) }) // Heal reports a sidecar that fails
	}
	confirmed := *f.held
	return &confirmed, nil
}

// begin does nothing while no target runs.
func (f *holdFault) begin(ctx context.Context) error {
	targets := slices.DeleteFunc(slices.Clone(f.c.servers()), func(n *node) bool {
		_, up := n.running()
		return !up || n.id == f.spec.From || !slices.Contains(f.spec.Nodes, n.id)
	})
	if len(targets) == 0 {
		return nil
	}
	target := targets[rand.N(len(targets))]
	peers := slices.DeleteFunc(slices.Clone(f.c.servers()), func(n *node) bool {
		return n == target || f.spec.From != 0 && n.id != f.spec.From
	})
	if len(peers) == 0 {
		return errors.New("there is nobody on the other side")
	}
	k := newCut(target, peers, f.spec)
	if err := f.c.begin(ctx, k); err != nil { // a node that is paused or ending takes no sidecar
		return fmt.Errorf("%w: %w", chaos.ErrMissed, err)
	}
	f.cut = k
	return k.order(sidecar.Drop)
}

func (f *holdFault) recordOf(connection *sidecar.HeldConnection) *history.LateMessage {
	m := &history.LateMessage{From: f.cut.node.id, To: f.cut.node.id, Sent: time.Now().UnixNano()}
	i := slices.IndexFunc(f.cut.peers, func(n *node) bool {
		_, is := n.addresses()[connection.Peer]
		return is
	})
	if peer := f.cut.peers[max(i, 0)].id; connection.Accepted {
		m.From = peer
	} else {
		m.To = peer
	}
	return m
}

// finish needs f.mu.
func (f *holdFault) finish(ctx context.Context) error {
	err := f.c.finish(ctx, f.cut)
	f.cut = nil
	return err
}

// Probe has nothing to add: a connection may end while it is held.
func (f *holdFault) Probe(context.Context) ([]history.Evidence, error) { return nil, nil }

func (f *holdFault) Release(context.Context) error {
	f.end()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.timer != nil {
		f.timer.Stop()
	}
	if f.held != nil && f.held.Released == 0 {
		f.held.Released = time.Now().UnixNano()
	}
	if f.cut == nil || !f.cut.begun() {
		return nil
	}
	return f.cut.order(sidecar.Pass)
}

func (f *holdFault) Heal(ctx context.Context) ([]history.Evidence, error) {
	err := f.Release(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cut != nil {
		err = errors.Join(err, f.finish(ctx))
	}
	if f.held == nil {
		return nil, err
	}
	return []history.Evidence{{Time: f.held.Released, Phase: "after", What: f.held.Outcome(), Count: 1, Message: f.held}}, err
}

func (f *holdFault) Abandon() {
	f.end()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cut != nil {
		f.cut.letGo()
	}
}
