package faults

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/node/nodeclock"
)

// fakeClock is a node that stamps records a second ahead, as one in a virtual machine may.
type fakeClock struct {
	Node
	ignores bool
	untold  bool
	latency time.Duration
	offsets []time.Duration
}

func (n *fakeClock) SetClock(_ context.Context, offset time.Duration) error {
	n.offsets = append(n.offsets, offset)
	return nil
}

func (n *fakeClock) Clock() (*nodeclock.Reader, error) { return nil, errors.New("it has no address") }
func (n *fakeClock) Close()                            {}

func (n *fakeClock) Read(context.Context) (nodeclock.Lead, error) {
	lead := time.Second
	if n.untold {
		return nodeclock.Lead{}, nodeclock.ErrUntold
	}
	if !n.ignores && n.offsets != nil {
		lead += n.offsets[len(n.offsets)-1]
	}
	return nodeclock.Lead{Least: lead - n.latency, Most: lead + n.latency}, nil
}

func TestOnlyTheServersOwnTimeConfirmsAStep(t *testing.T) {
	const by = -8 * time.Millisecond
	for _, c := range []struct {
		name    string
		node    fakeClock
		every   time.Duration
		err     error
		offsets []time.Duration
	}{
		{"it follows", fakeClock{latency: time.Millisecond}, 0, nil, []time.Duration{by, 0}},
		{"back and forth", fakeClock{}, 400 * time.Millisecond, nil, []time.Duration{by, 0, by, 0}},
		{"it ignores the library", fakeClock{ignores: true}, 0, chaos.ErrNotOffered, []time.Duration{by, 0}},
		{"it stamps no records", fakeClock{untold: true}, 0, chaos.ErrNotOffered, nil},
		{"it is too slow to show the step", fakeClock{latency: 5 * time.Millisecond}, 0, chaos.ErrMissed, []time.Duration{by, 0}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, driver := newFake(1)
				node := &c.node
				node.Node = driver.nodes[0]
				effect, err := newStepping(chaos.Spec{Parameters: chaos.Parameters{By: by, Every: c.every}}, []Node{node})
				if err != nil {
					t.Fatal(err)
				}
				effect.(*stepping).open = func(Node) (clockReader, error) { return node, nil }
				evidence, err := effect.Inject(t.Context())
				confirmed := slices.ContainsFunc(evidence, func(e history.Evidence) bool { return e.Phase == "during" })
				if !errors.Is(err, c.err) || confirmed != (c.err == nil) {
					t.Errorf("%v, with the evidence %v", err, evidence)
				}
				if err == nil { // nobody heals a fault that is left out
					time.Sleep(time.Second)
					if _, err := effect.Heal(t.Context()); err != nil {
						t.Error(err)
					}
				}
				time.Sleep(time.Second)
				if !slices.Equal(node.offsets, c.offsets) {
					t.Errorf("the offsets were %v, want %v", node.offsets, c.offsets)
				}
			})
		})
	}
}
