package chaos

import (
	"context"
	"time"

	"soak/internal/ctxtime"
	"soak/internal/threaddump"
)

// ThreadsEvidence begins the evidence of a kill with Spec.DumpThreads that found a thread dump.
const ThreadsEvidence = "threads of "

// DumpThreads has a process print its threads into its log, and says where they are blocked; ""
// if it prints none. Only Go and Java servers do. Any server but a JVM may exit of the SIGQUIT
// that sendQuit sends, so the caller must be about to kill it.
func (c *Collector) DumpThreads(ctx context.Context, sendQuit func() error, ended <-chan struct{}) string {
	const lookEvery = 20 * time.Millisecond
	dump := new(threaddump.Reader)
	c.mu.Lock()
	c.dump = dump
	c.mu.Unlock()
	if sendQuit() != nil {
		return ""
	}
	read := func() (summary string, whole bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		return dump.Summary(), dump.Ended()
	}
	ctx, cancel := context.WithTimeout(ctx, dumpWithin)
	defer cancel()
	for {
		select {
		case <-ended:
			cancel()
		default:
		}
		summary, whole := read()
		if whole || ctx.Err() != nil {
			return summary
		}
		_ = ctxtime.Sleep(ctx, lookEvery) // the next turn sees its end
	}
}
