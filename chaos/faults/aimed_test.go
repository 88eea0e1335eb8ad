package faults

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"testing"

	"soak/chaos"
)

// slowToStop is a node whose shutdown lasts until it is killed.
type slowToStop struct {
	*fakeNode
	first *stopping
}

type stopping struct {
	*fakeLife
	begun chan struct{}
}

func (n slowToStop) Life() (Life, bool) {
	if l, up := n.fakeNode.Life(); l.Boot() > 1 {
		return l, up
	}
	return n.first, !over(n.first)
}

func (l *stopping) Expect() {}

func (l *stopping) Signal(ctx context.Context, s syscall.Signal) error {
	if s == syscall.SIGTERM {
		close(l.begun)
		return nil
	}
	return l.fakeLife.Signal(ctx, s)
}

func TestAnAimedKillTakesANodeOverFromItsStop(t *testing.T) {
	for _, aimed := range []bool{true, false} {
		e, f := newFake(1)
		node := f.nodes[0].(*fakeNode)
		life := &stopping{node.life, make(chan struct{})}
		f.nodes[0] = slowToStop{node, life}
		stopped := make(chan error)
		go func() {
			_, err := e.Inject(t.Context(), chaos.Spec{ID: 1, Kind: chaos.Stop, Nodes: []int32{1}})
			stopped <- err
		}()
		<-life.begun
		if _, err := e.Inject(t.Context(), chaos.Spec{ID: 2, Kind: chaos.Kill, Nodes: []int32{1}, Aimed: aimed}); err != nil {
			t.Fatal(err)
		}
		if err := <-stopped; (err == nil) != aimed {
			t.Fatalf("aimed: %t: the stop says %v", aimed, err)
		}
		if !aimed {
			continue
		}
		if _, err := e.Heal(t.Context(), 1); err != nil || len(f.told) > 0 {
			t.Errorf("healing the stop: %v, %q", err, f.told)
		}
		if _, err := e.Heal(t.Context(), 2); err != nil || !slices.Equal(f.told, []string{"start n1"}) {
			t.Errorf("healing the kill: %v, %q", err, f.told)
		}
	}
}

func TestAnAimedKillMissesANodeThatHasStopped(t *testing.T) {
	e, f := newFake(1)
	if _, err := e.Inject(t.Context(), chaos.Spec{ID: 1, Kind: chaos.Stop, Nodes: []int32{1}}); err != nil {
		t.Fatal(err)
	}
	if _, err := e.Inject(t.Context(), chaos.Spec{ID: 2, Kind: chaos.Kill, Nodes: []int32{1}, Aimed: true}); !errors.Is(err, chaos.ErrMissed) {
		t.Fatalf("the kill says %v", err)
	}
	if _, err := e.Heal(t.Context(), 1); err != nil || !slices.Equal(f.told, []string{"start n1"}) {
		t.Errorf("healing the stop: %v, %q", err, f.told)
	}
}
