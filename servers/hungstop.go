package servers

import (
	"bytes"
	"cmp"
	"context"
	"regexp"
	"strings"
	"time"

	"soak/internal/concurrent"
)

const (
	// dumpWithin is how long a JVM has to print its threads, and Soak to read them.
	dumpWithin = 3 * time.Second
	// hookFrames say what a thread waits for, and who called that.
	hookFrames = 2
)

var (
	// hookThread begins the stack of a shutdown hook in a JVM's thread dump.
	hookThread = regexp.MustCompile(`(?i)^"[^"]*shutdown[^"]*" #\d`)
	// libraryFrame belongs to the JVM, or to a helper that only runs a closure.
	libraryFrame = regexp.MustCompile(`^(java|jdk|sun|scala)\.|\$anonfun\$|\$\$Lambda|\.swallow$`)
)

// shutdownHook reads where a shutdown hook waits from the lines of a thread dump.
type shutdownHook struct {
	reading bool     // the lines are those of the hook's stack
	done    bool     // that stack has ended
	frames  []string // the innermost first
}

func (h *shutdownHook) take(line []byte) {
	if !h.reading {
		h.reading = !h.done && bytes.HasPrefix(line, []byte(`"`)) && hookThread.Match(line)
		return
	}
	text := strings.TrimSpace(string(line))
	call, isFrame := strings.CutPrefix(text, "at ")
	function, _, _ := strings.Cut(call, "(")
	if isFrame && !libraryFrame.MatchString(function) {
		h.frames = append(h.frames, function)
	}
	if text == "" || len(h.frames) == hookFrames {
		h.reading, h.done = false, true
	}
}

// HungStop says where a node is that does not stop: how its log ends, and where Kafka's shutdown
// hook waits. sendQuit sends SIGQUIT, on which a JVM prints its threads. Other servers would
// exit, so only Kafka gets it.
func (p Profile) HungStop(ctx context.Context, log *Collector, sendQuit func() error) string {
	_, lastLine := log.starting()
	words := "its log ends: " + cmp.Or(lastLine, "(no line)")
	if !p.MetadataLog || sendQuit() != nil {
		return words
	}
	frames := log.awaitHook(ctx)
	if len(frames) == 0 {
		return words
	}
	_ = concurrent.Sleep(ctx, deadlocksWithin) // the frames are there in any case
	return "its shutdown waits in " + strings.Join(frames, ", called by ") + "; " + words
}

// awaitHook returns the shutdown hook's frames once the log has shown them; nil if it does not.
func (c *Collector) awaitHook(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, dumpWithin)
	defer cancel()
	for {
		c.mu.Lock()
		hook := c.hook
		c.mu.Unlock()
		if hook.done {
			return hook.frames
		}
		if concurrent.Sleep(ctx, 20*time.Millisecond) != nil {
			return nil
		}
	}
}
