package runloop

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// Nothing restarts a node of a profile's server that fails by itself. Each later fault would wait
// a minute for it, and test nothing. So the run goes on to its final read.

// crash is a node that has ended unasked or logged a fatal error, and has not started since. After
// a fatal error its process may hang instead of ending.
type crash struct {
	node int32
	at   int64
}

// crashGrace lets the start of a node be read from its log, after the fault that restarted it.
const crashGrace = 5 * second

func (c crash) String() string {
	if c.node == history.GatewayNode {
		return "the crash of the gateway"
	}
	return fmt.Sprintf("the crash of n%d", c.node)
}

func (l *Loop) seeCrash(e *history.Event) {
	if !l.c.Outside || l.c.Simulated {
		return
	}
	add := func(node int32) {
		if !slices.ContainsFunc(l.crashes, func(c crash) bool { return c.node == node }) {
			l.crashes = append(l.crashes, crash{node, l.now})
		}
	}
	switch b := e.Body.(type) {
	case *history.Started:
		l.crashes = slices.DeleteFunc(l.crashes, func(c crash) bool { return c.node == e.Node })
	case *history.Exit:
		if !b.Asked {
			add(b.Of)
		}
	case *history.LogLine:
		if b.What == "fatal" {
			add(b.Of)
		}
	}
}

// checkCrashes ends the faults phase once no fault under way will start a crashed node again.
func (l *Loop) checkCrashes() {
	if len(l.crashes) == 0 || l.c.Steered || l.loadTo != 0 {
		return
	}
	restarting := l.faults.hitBy(func(kind string) bool { return chaos.KindOf(kind).Restarts() })
	for i := range l.crashes {
		c := &l.crashes[i]
		if slices.Contains(restarting, c.node) {
			c.at = l.now
		}
		if l.now >= c.at+crashGrace {
			l.cutShort(c.String())
			return
		}
		l.run.WakeAt(c.at + crashGrace)
	}
}
