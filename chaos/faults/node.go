package faults

import (
	"context"
	"fmt"
	"net"
	"syscall"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
)

// Driver is what the engine needs of a driver.
type Driver interface {
	Capabilities() chaos.Capabilities
	// Members are the nodes, in the order of their ids.
	Members() []Node
	// Controllers are nodes beside them that only lead raft. A fault of all nodes spares them.
	Controllers() []Node
	// Links prepares a fault of links, and does nothing yet.
	Links(s chaos.Spec, targets []Node) (Effect, error)
	// Observe records what the run has seen of a node.
	Observe(history.Body)
}

// Accompanied is a Driver whose cluster may have companions. Faults hit them like nodes.
type Accompanied interface {
	// Companion finds one by its name; nil if there is none.
	Companion(name string) Node
}

// nameOf is what evidence calls a node. A companion has a name instead of a number.
func nameOf(n Node) string {
	if h, is := n.(hit); is {
		n = h.Node
	}
	if named, is := n.(interface{ Called() string }); is {
		return named.Called()
	}
	return fmt.Sprintf("n%d", n.ID())
}

// Node is a node over all its lives.
type Node interface {
	ID() int32
	// Life is the present life, or the last one; false: the node is down.
	Life() (Life, bool)
	// Start starts the node, and returns once it has said so itself.
	Start(ctx context.Context) error
	// WaitBoot waits for a boot above a number.
	WaitBoot(ctx context.Context, above uint64) (uint64, error)
	// Answers reports whether the node answers a client.
	Answers(ctx context.Context) bool
	// MayEnd says why the node must not end now, nil if it may.
	MayEnd() error

	// Limit lets the node run for a part of each chaos.SlowPeriod, in this life and those after it; 0 ends
	// that.
	Limit(ctx context.Context, run time.Duration) error
	// Limited counts how often the node was held back since the last look. It waits for the first time; an
	// error that wraps chaos.ErrLapsed says that it did not come.
	Limited(ctx context.Context, within time.Duration) (times int64, err error)
	// Cores is the processor time that the node takes, in cores. It waits for so many more measurements.
	Cores(ctx context.Context, more int) (float64, error)
}

// Nodes are a driver's own nodes as the engine sees them.
func Nodes[N Node](own []N) []Node {
	var all []Node
	for _, n := range own {
		all = append(all, n)
	}
	return all
}

// Life is the time from one start of a node to its end. Equal lives are ==.
type Life interface {
	// Boot is the life's boot number.
	Boot() uint64
	// Dial reaches the node's admin port, where it has one.
	Dial(ctx context.Context) (net.Conn, error)
	// Ended is closed when the node has ended. Then Status says how, Killed whether by SIGKILL, and
	// StoppedByFault whether of an error that a fault made up.
	Ended() <-chan struct{}
	Status() string
	Killed() bool
	StoppedByFault() bool
	// InOrder reports whether the node ended by itself, with exit code 0.
	InOrder() bool
	// Expect says that a fault wants the life to end; Expected reports whether one did.
	Expect()
	Expected() bool
	// Signal sends SIGTERM or SIGKILL.
	Signal(ctx context.Context, s syscall.Signal) error
	// Guard has the life thawed should this process be killed; Freeze and Thaw come after it.
	Guard(ctx context.Context) error
	Freeze(ctx context.Context) error
	Thaw(ctx context.Context) error
	// State is that of the life's process or container.
	State(ctx context.Context) (State, error)
}

// State is what the system says of a life.
type State struct {
	Frozen bool
	Words  string // "process 7 is stopped"
}

// Seen makes a piece of evidence of now.
func Seen(phase string, count int64, format string, args ...any) history.Evidence {
	return history.Evidence{Time: time.Now().UnixNano(), Phase: phase, What: fmt.Sprintf(format, args...), Count: count}
}

// hit is a life that a fault strikes.
type hit struct {
	Node
	life Life
	boot uint64 // of the life
}

// hits takes the present lives of nodes: a fault on a node that is down would prove nothing.
func hits(targets []Node) ([]hit, error) {
	var out []hit
	for _, n := range targets {
		l, up := n.Life()
		if !up {
			return nil, fmt.Errorf("%s is not running", nameOf(n))
		}
		out = append(out, hit{n, l, l.Boot()})
	}
	return out, nil
}

// present reports whether the life has not ended.
func (h hit) present() bool {
	now, up := h.Life()
	return up && now == h.life
}

// down is evidence that the node has not been started since.
func (h hit) down() ([]history.Evidence, error) {
	if _, up := h.Life(); up {
		return nil, fmt.Errorf("%s runs: %w", nameOf(h), chaos.ErrLapsed)
	}
	return []history.Evidence{Seen("during", 0, "%s is down", nameOf(h))}, nil
}

// lookEvery is how often a node is looked at while waiting for evidence.
const lookEvery = 20 * time.Millisecond

// await waits until the life is frozen, or is not.
func (h hit) await(ctx context.Context, frozen bool) (State, error) {
	for {
		s, err := h.life.State(ctx)
		if err != nil || s.Frozen == frozen {
			return s, err
		}
		if concurrent.Sleep(ctx, lookEvery) != nil {
			return s, fmt.Errorf("no evidence: %s: %w", s.Words, ctx.Err())
		}
	}
}
