package faults

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"soak/chaos"
	"soak/history"
)

// ErrEndedByFault is wrapped by the error of a Node's Start if a fault ended the node before it was
// up. That fault starts it again.
var ErrEndedByFault = errors.New("a fault has ended it")

// exitTime is how long a driver may take to learn of an exit that has made a signal fail.
const exitTime = 5 * time.Second

// takeovers are the lives that aimed faults end. A fault that was stopping one leaves its node to
// the aimed fault.
type takeovers struct{ lives sync.Map }

func (t *takeovers) has(l Life) bool {
	_, taken := t.lives.Load(l)
	return taken
}

// striking is an aimed fault that ends a node, which may be shutting down already.
type striking struct {
	Effect
	life   Life
	taken  *takeovers
	missed atomic.Bool
}

// aimed prepares the effect of an aimed fault.
func (e *Engine) aimed(s chaos.Spec, targets []Node) (Effect, error) {
	if len(targets) != 1 || !chaos.StrikesStopping(s.Kind) {
		return e.effect(s, targets)
	}
	effect, err := e.effect(s, targets)
	life, up := targets[0].Life()
	if !up && life.InOrder() {
		return nil, fmt.Errorf("n%d: %w", targets[0].ID(), chaos.ErrMissed)
	}
	return &striking{Effect: effect, life: life, taken: &e.taken}, err
}

func (f *striking) Inject(ctx context.Context) ([]history.Evidence, error) {
	f.taken.lives.Store(f.life, true)
	evidence, err := f.Effect.Inject(ctx)
	if err == nil {
		return evidence, nil
	}
	select {
	case <-f.life.Ended():
	case <-time.After(exitTime):
	case <-ctx.Done():
	}
	if over(f.life) && f.life.Killed() {
		return evidence, err
	}
	f.taken.lives.Delete(f.life)
	if over(f.life) && f.life.InOrder() {
		f.missed.Store(true)
		return nil, chaos.ErrMissed
	}
	return evidence, err
}

// Heal leaves a node that was missed to the fault that stopped it.
func (f *striking) Heal(ctx context.Context) ([]history.Evidence, error) {
	if f.missed.Load() {
		return nil, nil
	}
	return f.Effect.Heal(ctx)
}

// leftToAnother is the evidence of a fault's end for a node that another fault keeps down.
func leftToAnother(n Node, why string) []history.Evidence {
	return []history.Evidence{Seen("after", 0, "n%d %s, and is left to another fault", n.ID(), why)}
}
