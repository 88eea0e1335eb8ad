package checkers

import (
	"slices"
	"sync"
	"time"
)

// aside are the checkers that finish on a second core, one after the other. They change nothing
// that others read, and they hold little memory, however fast records were written. Most others
// hold a whole partition at a time, so two of them at once would double the memory of a night.
var aside = []string{PhantomRead, HighWatermark, EpochMonotonic, Claims, Balance}

// finishAll gets the verdicts, in the order of the checkers. Each has the budget for itself.
func finishAll(guards []*guard, budget time.Duration) []Verdict {
	verdicts := make([]Verdict, len(guards))
	finish := func(those bool) {
		for i, g := range guards {
			if slices.Contains(aside, g.checker.ID()) == those {
				verdicts[i] = g.finish(budget)
			}
		}
	}
	var second sync.WaitGroup
	second.Go(func() { finish(true) })
	finish(false)
	second.Wait()
	return verdicts
}
