package docker

import (
	"context"
	"fmt"
	"sync"

	"github.com/moby/moby/client"

	"soak/chaos/faults"
	"soak/internal/concurrent"
)

// lentNode is a broker's container that somebody else made. Nobody reads its log: it runs when its
// broker answers.
type lentNode struct {
	*node
	answers func(context.Context) error

	state sync.Mutex
	boots uint64
	now   *lentLife
}

// lentLife is one life of it. The run's guard has it go on, whatever becomes of the runner.
type lentLife struct {
	*life
	boot uint64
}

func (l *lentLife) Boot() uint64                { return l.boot }
func (l *lentLife) Guard(context.Context) error { return nil }

// begin takes the container as it runs now for a new life.
func (n *lentNode) begin() *lentLife {
	n.state.Lock()
	defer n.state.Unlock()
	n.boots++
	l := &lentLife{&life{of: n.node, ended: make(chan struct{})}, n.boots}
	n.now = l
	n.mu.Lock()
	n.current = l.life
	n.mu.Unlock()
	n.background.Go(func() { n.await(l.life) })
	return l
}

// await waits for the container's end.
func (n *lentNode) await(l *life) {
	for {
		code, err := n.of.waitExit(n.of.ended, n.container().ID)
		if err == nil {
			l.read(code, n.of.profile.Ended)
			close(l.ended)
			n.of.unprepare(n.node)
			return
		}
		if concurrent.Sleep(n.of.ended, retryAfter) != nil {
			return
		}
	}
}

// Life implements faults.Node. Somebody else may have started the container again.
func (n *lentNode) Life() (faults.Life, bool) {
	n.state.Lock()
	l := n.now
	n.state.Unlock()
	select {
	case <-l.ended:
	default:
		return l, true
	}
	ctx, cancel := bounded(n.of.ended)
	defer cancel()
	if s, err := n.of.inspect(ctx, n.node); err != nil || !s.Running {
		return l, false
	}
	return n.begin(), true
}

// Start implements faults.Node. A broker may end again at once, and is started once more then:
// ZooKeeper refuses it until its old session is over.
func (n *lentNode) Start(ctx context.Context) error {
	for {
		if _, up := n.Life(); !up {
			if err := n.of.engine.start(ctx, n.container().ID); err != nil {
				return fmt.Errorf("starting %s: %w", n.name(), err)
			}
			n.begin()
		}
		err := n.answers(ctx)
		if err == nil {
			return nil
		}
		if concurrent.Sleep(ctx, retryAfter) != nil {
			return fmt.Errorf("%s was started, and its broker does not answer: %w", n.name(), err)
		}
	}
}

// start has a container run. It is no error if it does already.
func (e *engine) start(ctx context.Context, id string) error {
	call, cancel := bounded(ctx)
	defer cancel()
	_, err := e.ContainerStart(call, id, client.ContainerStartOptions{})
	return explain(call, err)
}

// WaitBoot implements faults.Node.
func (n *lentNode) WaitBoot(_ context.Context, above uint64) (uint64, error) {
	n.state.Lock()
	defer n.state.Unlock()
	if n.boots <= above {
		return 0, fmt.Errorf("%s has not been started again", n.name())
	}
	return n.boots, nil
}

// Answers implements faults.Node.
func (n *lentNode) Answers(ctx context.Context) bool { return n.answers(ctx) == nil }
