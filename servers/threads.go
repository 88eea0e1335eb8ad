package servers

import (
	"context"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/servers/internal/threaddump"
)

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
		if whole {
			_ = concurrent.Sleep(ctx, deadlocksWithin) // the dump is there in any case
		}
		if whole || ctx.Err() != nil {
			return summary
		}
		_ = concurrent.Sleep(ctx, lookEvery) // the next turn sees its end
	}
}

// deadlocksWithin is how long a JVM gets after its threads, to look for deadlocks among them.
const deadlocksWithin = 300 * time.Millisecond

// reportDeadlock counts it as a programming error, even during a stop: no fault causes one.
func (c *Collector) reportDeadlock(d threaddump.Deadlock) {
	line := &history.LogLine{Of: c.node, What: history.LoggedBug, CodePlace: Quote([]byte(d.Name())), Line: Quote([]byte(d.Sentence()))}
	c.sink.Event(history.Event{Time: time.Now().UnixNano(), Body: line})
}
