// Package judge is what the families of checkers stand on. They and package checkers call it. It
// must not know a family, or a checker by its id.
//
// A checker is an [Entry] and a type that embeds [Base]:
//
//	func (c *logBounds) Event(e *history.Event) {
//		c.Report(KindStartAfterEnd, nodes, judge.DoneBy(e), "a log starts after its end", e)
//	}
//
//	func (c *logBounds) Finish() judge.Verdict {
//		return c.Verdict(c.checked, "states", "every log began before its end", c.EventGaps())
//	}
//
// Base keeps its violations, and gives it [Shared]: what all checkers know of the run.
//
//   - The index (internal/index) takes each record before any checker sees it, and they can only
//     read it. So a checker has a method for records only if it needs something else of them.
//   - [Traits] and [Evidence] say what the run can show. Nothing else knows the kinds of cluster.
//   - The [Timeline] says who was up, reachable, leading and in sync. [Calm] is fault-free time.
//   - One table rules on every anomaly: excuse.go and excuse_table.go.
//   - published.go has all that one checker can learn of another.
//
// A [Panel] feeds the checkers of a run and gets their verdicts. A helper belongs here only if this
// package or two families need it.
package judge
