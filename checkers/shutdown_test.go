package checkers

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/testkit/longtest"
)

// Each sign is a violation just before the shutdown, and no evidence just after it has begun.
func TestWhatTheShutdownCausesIsNoEvidence(t *testing.T) {
	longtest.Medium(t)
	observed := func(b history.Body) func(*judgetest.Story, int64) {
		return func(s *judgetest.Story, at int64) { s.Events = append(s.Events, &history.Event{Time: at, Body: b}) }
	}
	for _, c := range []struct {
		name, checker string
		add           func(s *judgetest.Story, at int64)
		after         Outcome
	}{
		{"an exit", NoCrash, observed(&history.Exit{Of: 2, Code: 1}), Holds},
		{"a fatal error", NoCrash, observed(&history.LogLine{Of: 2, What: "fatal", Repeats: 3}), Holds},
		{"a panic", NoCrash, observed(&history.LogLine{Of: 2, What: "panic"}), Violated},
		{"an unexpected error", ErrorsQuiet, func(s *judgetest.Story, at int64) {
			s.Ops = append(s.Ops, &history.Operation{
				ID: "last", Node: 1, Invoke: at - judgetest.Second, Complete: at, Outcome: history.Failed,
				Error: "UNKNOWN_SERVER_ERROR (-1)", Consume: &history.ConsumeOp{Topic: "orders"},
			})
		}, Holds},
		{"a response", Responses, func(s *judgetest.Story, at int64) {
			s.Traffic = append(s.Traffic, &traffic.Record{Exchange: &traffic.Exchange{
				Request: traffic.Request(kmsg.Heartbeat), Node: 1, Group: "g", Sent: at - judgetest.Second, Ended: at, Code: kerr.InvalidTxnState.Code,
				Mismatches: []traffic.Mismatch{{Kind: traffic.Unreadable}},
			}})
		}, Holds},
	} {
		for by, want := range map[int64]Outcome{-1: Violated, 1: c.after} {
			s := recorded(t, filepath.Join(recordedDir, "responses"))
			c.add(s, s.Run.Phase("drain").End+by)
			if v := verdictIn(reportOf(s), c.checker); (v.Outcome == Violated) != (want == Violated) {
				t.Errorf("%s %+d ns from the shutdown is %s: %s", c.name, by, v.Outcome, v.Reason)
			}
		}
	}
}

// The load stops at 30 s, and the nodes take until 60 s to stop.
func TestQuietTimeEndsWhenARunIsStopped(t *testing.T) {
	const second = judgetest.Second
	for name, last := range map[string]func(stop int64) []history.Phase{
		"healed": func(stop int64) []history.Phase {
			return []history.Phase{{Name: "heal", Start: stop, End: stop + 5*second}}
		},
		"not healed":      func(stop int64) []history.Phase { return []history.Phase{{Name: "heal", Start: stop}} },
		"nothing to heal": func(int64) []history.Phase { return nil },
	} {
		for failsFrom, violated := range map[int64]bool{30: false, 5: true} {
			s := judgetest.CalmRun()
			begin := s.Run.Phases[0].Start
			stop := begin + 30*second
			s.Run.Interrupted = "SIGTERM"
			s.Run.Phases = append([]history.Phase{{Name: "steady", Start: begin, End: stop}}, last(stop)...)
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Produce == nil })
			for _, op := range s.Ops {
				if op.Invoke >= begin+failsFrom*second {
					op.Outcome, op.Error = history.Unknown, "connection refused"
				}
			}
			s.Now = begin + 60*second
			s.Event(0, &history.Exit{Of: 1, Asked: true})
			if v := verdictIn(reportOf(s), ErrorsQuiet); (v.Outcome == Violated) != violated {
				t.Errorf("%s, writes fail from %d s: %s: %s", name, failsFrom, v.Outcome, v.Reason)
			}
		}
	}
}

// exitsUnderLoad is a mutation. The exits that a healthy history has are those of its shutdown.
func exitsUnderLoad(s *judgetest.Story) {
	for _, e := range s.Events {
		if b, is := e.Body.(*history.Exit); is {
			b.Asked, e.Time = false, min(e.Time, s.Run.Phase("drain").Start)
		}
	}
}

func TestACrashAtTheOldDataIsNoShutdown(t *testing.T) {
	for by, violated := range map[int64]bool{-1: true, 1: false} {
		s := judgetest.CalmRun()
		s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "drain", Start: s.Now, End: s.Now + 1})
		s.Run.LookedUntil = s.Now + 5*judgetest.Second
		s.Events = append(s.Events, &history.Event{Time: s.Run.LookedUntil + by, Body: &history.Exit{Of: 2, Code: 1}})
		if v := verdictIn(reportOf(s), NoCrash); (v.Outcome == Violated) != violated {
			t.Errorf("an exit %+d ns from the end of the look is %s: %s", by, v.Outcome, v.Reason)
		}
	}
}
