package judgetest_test

// A whole checker and its test. CONTRIBUTING.md has you start from this file.

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

const kindStartAfterEnd = "start-after-end" // a replica's log starts after its end

// LogBounds is a line of the table of checkers.
var LogBounds = &judge.Entry{
	Info: judge.Info{
		ID: "log-bounds", Family: "log-bounds",
		Short: "logs start before they end",
		What:  "no replica's log starts after its end",
	},
	// Its evidence: see judge/needs.go. Leave it out if what clients saw is enough. A checker of
	// groups or transactions also sets Logs.
	Needs: judge.AuditEvents,
	// The facts that each violation carries.
	Kinds: judge.Kinds{kindStartAfterEnd: "at_fault partition"},
	New:   func(b judge.Base) judge.Checker { return &logBounds{Base: b} },
}

// Base gives the read-only index: Operations, Events, Drains and Faults. In Finish, Timeline has
// leaders and ISRs, and Calm the fault-free time.
type logBounds struct {
	judge.Base
	checked int64
}

func (c *logBounds) Event(e *history.Event) {
	if p, ok := e.Body.(*history.Partition); ok {
		c.checked++
		if p.LogStart > p.LogEnd {
			c.Report(kindStartAfterEnd, []int32{e.Node}, judge.DoneBy(e), "a log starts after its end", e)
		}
	}
}

func (c *logBounds) Finish() judge.Verdict {
	if c.checked == 0 { // it could not have failed
		return judge.Verdict{Checker: c.ID(), Outcome: judge.NotApplicable, Reason: "no replica reported its log"}
	}
	return c.Verdict(c.checked, "states", "every log began before its end", c.EventGaps())
}

func TestLogBounds(t *testing.T) {
	s := judgetest.NewStory()
	judgetest.Wants(t, s.Verdict(LogBounds), judge.NotApplicable, "no replica")
	state := s.View(1, "leader", 1, 0, 0, 5, 5)
	judgetest.Wants(t, s.Verdict(LogBounds), judge.Holds, "")
	state.LogStart = 6
	judgetest.Wants(t, s.Verdict(LogBounds), judge.Violated, "starts after its end", kindStartAfterEnd)
}
