package hunt

import (
	"context"
	"sync"

	"soak/internal/node/coverage"
)

// linesOfANovelRun make a run worth as much as one whose situations are all new. It is about the
// size of a small feature.
const linesOfANovelRun = 200

// lineCounter tells how much of the server's code a run has executed first.
type lineCounter struct {
	store *coverage.Store // nil: code is not counted

	mu       sync.Mutex
	executed int
}

// newLines counts those since the last call. The store leaves out the runs under way.
func (c *lineCounter) newLines(ctx context.Context) int {
	if c.store == nil {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	executed, err := c.store.LinesOfEndedRuns(ctx)
	if err != nil { // the summary after the hunt reports it
		return 0
	}
	before := c.executed
	c.executed = executed
	return c.executed - before
}
