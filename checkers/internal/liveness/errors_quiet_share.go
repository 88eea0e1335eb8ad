package liveness

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// countedSecond is a second of quiet time.
type countedSecond struct {
	judge.Window
	tally
	dragged bool // a failure of an earlier second that is not counted may have taken these with it
}

// share counts the operations of one kind in quiet time.
type share []countedSecond

func (s share) sum() (all, failed int64, first *history.Operation) {
	for i := range s {
		if all, failed = all+s[i].all, failed+s[i].failed; first == nil && s[i].failed > 0 {
			first = cmp.Or(s[i].first, s[i].firstThrottled)
		}
	}
	return all, failed, first
}

// worst is the whole run if too many failed in it, else such a part of it, else nil.
func (s share) worst() share {
	if all, failed, _ := s.sum(); all >= quietAttempts && failed*100 > all*quietErrors {
		return s
	}
	counts := func(i int) (all, failed int64) { return s[i].all, s[i].failed }
	if from, to, found := worstWindow(len(s), counts, quietErrors, quietAttempts); found {
		return s[from:to]
	}
	return nil
}

func (s share) span() judge.Window { return s[0].Span(s[len(s)-1].Window) }

func (s share) tooHigh() bool { return s.worst() != nil }

// shareIn takes the seconds that lie in quiet time with all their failures. A producer that gives a
// batch up gives up all behind it. Other servers are slow enough for a batch from outside calm time
// to drag later ones with it.
func shareIn(seconds map[int64]*tally, quiet, calm []judge.Window) (out share) {
	var dragged int64
	for _, at := range slices.Sorted(maps.Keys(seconds)) {
		t := seconds[at]
		w := judge.Window{From: at * judge.NanosOfSecond, To: max((at+1)*judge.NanosOfSecond, t.until)}
		if judge.Inside(quiet, w) {
			out = append(out, countedSecond{w, *t, w.From <= dragged})
		}
		if !judge.Inside(calm, w) {
			dragged = max(dragged, t.until)
		}
	}
	return out
}

// A pardon takes what one excuse explains out of a second, and returns its grounds.
type pardon func(*countedSecond) (judge.Grounds, bool)

// pardons are tried in this order.
func (c *errorsQuiet) pardons(kind string, cold judge.Window, stalls []judge.StallWindow) []pardon {
	var moves, lastMove int64
	return []pardon{
		func(s *countedSecond) (judge.Grounds, bool) {
			n := s.throttled
			s.all, s.failed = s.all-n, s.failed-n
			return judge.Grounds{Excuse: judge.ExcuseQuota, Place: kind, Window: s.Window, Why: "a quota refused them, or used up their time"}, n > 0
		},
		func(s *countedSecond) (judge.Grounds, bool) {
			if !c.Traits().MayWarmUp || s.From >= cold.To && !s.dragged {
				return judge.Grounds{}, false
			}
			return judge.Grounds{Excuse: judge.ExcuseWarmUp, Place: kind, Window: s.Window, Why: "the server was cold, or clients gave up what they had sent before"}, s.leaveOut()
		},
		func(s *countedSecond) (judge.Grounds, bool) {
			if stall := judge.StallIn(stalls, judge.Window{From: s.From + 1, To: s.To - 1}); stall != nil {
				return c.StallGrounds(stall.Event), s.leaveOut()
			}
			return judge.Grounds{}, false
		},
		func(s *countedSecond) (judge.Grounds, bool) {
			if s.moved > 0 {
				if lastMove == 0 || s.From-lastMove > movesApart {
					moves = quietMoves
				}
				lastMove = s.From
			}
			n := min(s.moved, moves)
			s.failed, moves = s.failed-n, moves-n
			return judge.Grounds{Excuse: judge.ExcuseLeaderMove, Place: kind, Window: s.Window, Why: "a former leader refused them"}, n > 0
		},
	}
}

// leaveOut empties a second, and reports whether it had failures.
func (s *countedSecond) leaveOut() bool {
	failed := s.failed > 0
	s.tally = tally{}
	return failed
}

// apply returns the grounds for all seconds that a pardon has changed.
func (s share) apply(p pardon) (pleas []judge.Grounds) {
	for i := range s {
		switch g, changed := p(&s[i]); {
		case !changed:
		case pleas == nil:
			pleas = []judge.Grounds{g}
		default:
			pleas[0].Window = pleas[0].Span(g.Window)
		}
	}
	return pleas
}

// judgeShare reports a kind of which too many operations failed. It returns how many were judged,
// and how many of these failed without an excuse.
func (c *errorsQuiet) judgeShare(kind string, stalls []judge.StallWindow) (all, failed int64) {
	quiet := c.QuietFor(c.sends[kind]...)
	if len(quiet) == 0 {
		return 0, 0
	}
	calm, cold := c.calmFor(kind)
	s := shareIn(c.of[kind], quiet, calm)
	found, raw := c.tooManyFailed(kind, s), s.tooHigh()
	var decisive []judge.Grounds // those without which the share is too high
	for _, p := range c.pardons(kind, cold, stalls) {
		before := s.tooHigh()
		if pleas := s.apply(p); before && pleas != nil {
			decisive = pleas
		}
	}
	all, failed, _ = s.sum()
	switch {
	case s.tooHigh():
		found = c.tooManyFailed(kind, s)
		inPart := len(s.worst()) < len(s)
		isAlwaysRefused := alwaysRefused(c.of[kind])
		starved := s.apply(func(x *countedSecond) (g judge.Grounds, is bool) {
			if x.failed == 0 {
				return g, false
			}
			if g, is = c.LockedOut(x.Window); is {
				x.failed = 0
				return g, true
			}
			if isAlwaysRefused {
				return g, false
			}
			if g, is = c.StarvedBefore(x.Window); is {
				x.failed = min(x.failed, x.outright)
			}
			return g, is
		})
		if !s.tooHigh() {
			found = found.Plead(starved...)
		} else if inPart { // the worst part may have been a starved one
			found = c.tooManyFailed(kind, s)
		}
		if t := c.Traits(); inPart && s.tooHigh() && !t.OwnCluster && !t.OtherClients {
			found = found.Plead(judge.Grounds{Excuse: judge.ExcuseUnknownCause, Place: kind, Window: s.worst().span(), Why: unseenCause})
		}
		c.Suspect(found)
	case raw && decisive != nil:
		c.Suspect(found.Plead(decisive...))
	}
	return all, failed
}

// alwaysRefused reports whether no operation of a kind has ever succeeded, and most got an error at
// once. A lack of processors does not explain that.
func alwaysRefused(seconds map[int64]*tally) bool {
	var all, failed, refused int64
	for _, s := range seconds {
		all += s.all
		failed += s.failed
		refused += s.refused
	}
	return failed == all && 2*refused > all
}

func (c *errorsQuiet) tooManyFailed(kind string, whole share) judge.Anomaly {
	s, when := whole.worst(), ""
	all, failed, first := s.sum()
	if first == nil {
		return judge.Anomaly{}
	}
	if len(s) < len(whole) {
		when = fmt.Sprintf(" from %s to %s", c.Clock(s[0].From), c.Clock(s[len(s)-1].To))
	}
	sentence := fmt.Sprintf("%d of %d %s failed in fault-free time%s, more than %d %%; the first: %s",
		failed, all, kind, when, quietErrors, cmp.Or(first.Error, string(first.Outcome)))
	return judge.Anomaly{Violation: judge.ShownBy(judge.KindFailingInQuiet, nil, judge.Facts{}, sentence, first)}
}
