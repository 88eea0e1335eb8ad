package checkers

import (
	"runtime/debug"
	"slices"
	"sync"
	"time"
)

// aside are the checkers that finish on a second core, one after the other. They change nothing
// that others read, they hold less memory, and they take about as long as all others.
var aside = []string{PhantomRead, HighWatermark, EpochMonotonic, Claims, Balance, LatencyQuiet}

// longPartition is from how many sends to one partition memory matters more than the second core.
// A checker then holds 64 MB or more.
const longPartition = 1 << 20

// finishAll gets the verdicts, in the order of the checkers. Each has a budget for itself.
func (f *Feeder) finishAll() []Verdict {
	budget := finishBudget + time.Duration(f.fed)*recordBudget
	verdicts := make([]Verdict, len(f.guards))
	if f.longestPartition() >= longPartition {
		for i, g := range f.guards {
			// The collector lets the heap grow to twice what was last in use. So what several
			// checkers have given up would pile up.
			debug.FreeOSMemory()
			verdicts[i] = g.finish(budget)
		}
		return verdicts
	}
	finish := func(those bool) {
		for i, g := range f.guards {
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

func (f *Feeder) longestPartition() (sends int) {
	for _, t := range f.shared.Operations().AllSends() {
		sends = max(sends, t.Len())
	}
	return sends
}
