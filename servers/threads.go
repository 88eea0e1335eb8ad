package servers

import (
	"bytes"
	"cmp"
	"context"
	"time"

	"soak/history"
	"soak/internal/concurrent"
	"soak/servers/internal/threaddump"
)

// Dumpable is a node's process that a driver can ask for its threads.
type Dumpable struct {
	// Quit sends SIGQUIT. Any server but a JVM may exit of it.
	Quit func() error
	// AllThreads returns what "jcmd PID Thread.dump_to_file" writes; nil if there is no jcmd.
	AllThreads func(context.Context) []byte
	Ended      <-chan struct{}
}

// DumpThreads has a process print its threads into its log, and says where they are blocked; ""
// if it prints none. Only Go and Java servers do. The caller must be about to kill the process.
func (c *Collector) DumpThreads(ctx context.Context, process Dumpable) string {
	dump := new(threaddump.Reader)
	c.mu.Lock()
	c.dump = dump
	c.mu.Unlock()
	if process.Quit() != nil {
		return ""
	}
	c.awaitDump(ctx, dump, process.Ended)

	c.mu.Lock()
	lacksThreads := dump.LacksVirtualThreads()
	c.mu.Unlock()
	var allThreads []byte
	if lacksThreads {
		ctx, cancel := context.WithTimeout(ctx, jcmdWithin)
		defer cancel()
		allThreads = process.AllThreads(ctx)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	summary := cmp.Or(c.takeAllThreads(allThreads), dump.Summary())
	if c.deadlock != nil {
		summary = c.deadlock.Summary() + "; " + summary
	}
	return summary
}

// takeAllThreads adds the dump of jcmd to the kept log, reports its deadlocks, and says where its
// threads are blocked. The caller holds c.mu.
func (c *Collector) takeAllThreads(text []byte) (summary string) {
	for line := range bytes.Lines(text) {
		c.keepText(bytes.TrimRight(line, "\r\n"))
	}
	dump, deadlocks := threaddump.ReadAllThreads(string(text))
	for _, deadlock := range deadlocks {
		c.reportDeadlock(deadlock)
	}
	return dump.Summary()
}

// awaitDump waits until the log has shown the whole dump, or the process has ended.
func (c *Collector) awaitDump(ctx context.Context, dump *threaddump.Reader, ended <-chan struct{}) {
	const lookEvery = 20 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, dumpWithin)
	defer cancel()
	for {
		select {
		case <-ended:
			cancel()
		default:
		}
		c.mu.Lock()
		whole := dump.Ended()
		c.mu.Unlock()
		if whole {
			_ = concurrent.Sleep(ctx, deadlocksWithin) // the dump is there in any case
		}
		if whole || ctx.Err() != nil {
			return
		}
		_ = concurrent.Sleep(ctx, lookEvery) // the next turn sees its end
	}
}

// deadlocksWithin is how long a JVM gets after its threads, to look for deadlocks among them.
const deadlocksWithin = 300 * time.Millisecond

// jcmdWithin allows for the start of a second JVM on a busy machine.
const jcmdWithin = 8 * time.Second

// reportDeadlock counts it as a programming error, even during a stop: no fault causes one.
func (c *Collector) reportDeadlock(d threaddump.Deadlock) {
	c.deadlock = &d
	line := &history.LogLine{Of: c.node, What: history.LoggedBug, CodePlace: Quote([]byte(d.Name())), Line: Quote([]byte(d.Sentence()))}
	c.sink.Event(history.Event{Time: time.Now().UnixNano(), Body: line})
}
