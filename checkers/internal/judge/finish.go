package judge

import (
	"runtime/debug"
	"sync"
	"time"
)

// finishBudget bounds the time of one checker, and recordBudget adds time for each record of a long
// run. Both are far above what any checker needs. Budgets that decide anything are counted in steps
// instead, because a slow machine must not change the verdict of a folder.
const (
	finishBudget = 2 * time.Minute
	recordBudget = 20 * time.Microsecond
)

// longPartition is from how many sends to one partition memory matters more than the second core.
// A checker then holds 64 MB or more.
const longPartition = 1 << 20

// finishAll gets the verdicts, in the order of the checkers. Each has a budget for itself.
func (p *Panel) finishAll() []Verdict {
	budget := finishBudget + time.Duration(p.fed)*recordBudget
	verdicts := make([]Verdict, len(p.guards))
	if p.longestPartition() >= longPartition {
		for i, g := range p.guards {
			// The collector lets the heap grow to twice what was last in use. So what several
			// checkers have given up would pile up.
			debug.FreeOSMemory()
			verdicts[i] = g.finish(budget)
		}
		return verdicts
	}
	finish := func(those bool) {
		for i, g := range p.guards {
			if finishesAside(g.checker) == those {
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

func (p *Panel) longestPartition() (sends int) {
	for _, t := range p.in.Shared.Operations().AllSends() {
		sends = max(sends, t.Len())
	}
	return sends
}

func finishesAside(c Checker) bool {
	b, ok := c.(based)
	return ok && b.base().entry.Aside
}
