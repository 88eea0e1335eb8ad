package judge

import (
	"fmt"
	"time"
)

// guard keeps a failure of one checker from the others.
type guard struct {
	checker Checker
	why     string // why the checker can no longer be used
}

func (g *guard) do(f func()) {
	if g.why != "" {
		return
	}
	defer func() {
		if p := recover(); p != nil {
			g.crash(p)
		}
	}()
	f()
}

func (g *guard) crash(p any) { g.why = fmt.Sprintf("the checker crashed: %v", p) }

// releaser is a checker that gives its memory back after its verdict.
type releaser interface{ Release() }

// finish gets the verdict within the budget. A checker that takes longer is abandoned: its
// goroutine goes on, but nobody waits for it, and what it found must not be read.
func (g *guard) finish(budget time.Duration) Verdict {
	var v Verdict
	inner, done := *g, make(chan struct{})
	go func() {
		defer close(done)
		inner.do(func() { v = Settled(inner.checker).Finish() })
		if c, ok := inner.checker.(releaser); ok {
			inner.do(c.Release)
		}
		if inner.why != "" {
			v = inner.crashed()
		}
	}()
	timer := time.NewTimer(budget)
	defer timer.Stop()
	select {
	case <-done:
		g.why = inner.why
		return v
	case <-timer.C:
		g.why = "the checker ran out of time"
		return Verdict{Checker: g.checker.ID(), Reason: g.why}
	}
}

// Settled tells a checker that all records are fed, so that it can rule on anomalies.
func Settled(c Checker) Checker {
	if c, ok := c.(based); ok {
		c.base().Settle()
	}
	return c
}

// crashed is the verdict of a checker that crashed. Violations found before the crash still count.
func (g *guard) crashed() Verdict {
	v := Verdict{Checker: g.checker.ID(), Reason: g.why}
	again := guard{checker: g.checker}
	again.do(func() {
		if found := Settled(g.checker).Violations(); len(found) > 0 {
			v.Outcome, v.Violations, v.Reason = Violated, found, found[0].Sentence+"; then "+g.why
		}
	})
	return v
}
