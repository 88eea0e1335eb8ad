package docker

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"soak/chaos"
)

// stopRule is how a user's container wants to be stopped: Compose's stop_signal and
// stop_grace_period.
type stopRule struct {
	signal string // as the engine takes it: SIGINT, INT or 2
	grace  time.Duration
}

func stopRuleOf(c *container.Config) stopRule {
	r := stopRule{signal: cmp.Or(c.StopSignal, "SIGTERM"), grace: stopWithin}
	switch seconds := c.StopTimeout; {
	case seconds == nil:
	case *seconds < 0 || *seconds > int(chaos.LongestStop/time.Second): // -1 means for ever
		r.grace = chaos.LongestStop
	default:
		r.grace = time.Duration(*seconds) * time.Second
	}
	return r
}

// number is that of the signal on Linux, 0 for an unusual one.
func (r stopRule) number() int {
	return map[string]int{
		"HUP": 1, "1": 1, "INT": 2, "2": 2, "QUIT": 3, "3": 3, "KILL": 9, "9": 9, "TERM": 15, "15": 15,
	}[strings.TrimPrefix(strings.ToUpper(r.signal), "SIG")]
}

// kills reports whether the rule leaves no room for an orderly stop.
func (r stopRule) kills() bool { return r.grace == 0 || r.number() == int(syscall.SIGKILL) }

func (l *lentLife) StopWithin() time.Duration { return l.of.lent.stop.grace }
func (l *lentLife) StopSignal() string        { return l.of.lent.stop.signal }

// InOrder also accepts the exit code that a JVM gives after the container's stop signal.
func (l *lentLife) InOrder() bool { return l.life.InOrder() || l.code == 128+l.of.lent.stop.number() }

// Signal sends the container's stop signal instead of SIGTERM.
func (l *lentLife) Signal(ctx context.Context, s syscall.Signal) error {
	if s != syscall.SIGTERM {
		return l.life.Signal(ctx, s)
	}
	call, cancel := bounded(ctx)
	defer cancel()
	_, err := l.of.of.engine.ContainerKill(call, l.of.container().ID, client.ContainerKillOptions{Signal: l.StopSignal()})
	return explain(call, err)
}

// stopped are the targets of a fault, if it is a stop.
func (b *Borrowed) stopped(s chaos.Spec) []*lentNode {
	return slices.DeleteFunc(slices.Clone(b.lent), func(n *lentNode) bool {
		return s.Kind != chaos.Stop || !slices.Contains(s.Nodes, n.id)
	})
}

// GracePeriod implements chaos.Stopper.
func (b *Borrowed) GracePeriod(s chaos.Spec) (longest time.Duration) {
	for _, n := range b.stopped(s) {
		longest = max(longest, n.lent.stop.grace)
	}
	return longest
}

// Forced implements chaos.Stopper.
func (b *Borrowed) Forced(s chaos.Spec) bool {
	return slices.ContainsFunc(b.stopped(s), func(n *lentNode) bool {
		l, up := n.running()
		return !up && l.Killed()
	})
}
