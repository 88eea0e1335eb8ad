package liveness

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestErrorsQuiet(t *testing.T) {
	broken := func(s *judgetest.Story) {
		begin := s.Run.Phases[0].Start
		s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: begin + 10e9, Effective: begin + 10e9 + 1, HealAsked: begin + 15e9, Healed: begin + 15e9})
	}
	for _, c := range []struct {
		name    string
		more    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
	}{
		{"all succeed", func(*judgetest.Story) {}, judge.Holds, "of 600 operations in fault-free time, at most 0 % of a kind failed"},
		{"one in twenty fails", func(s *judgetest.Story) { s.Refuse(20, 0, time.Minute) }, judge.Holds, "at most 5 %"},
		{"one in ten fails", func(s *judgetest.Story) { s.Refuse(10, 0, time.Minute) }, judge.Violated,
			"60 of 600 writes of producer 1 failed in fault-free time, more than 5 %; the first: UNSUPPORTED_COMPRESSION_TYPE (76)"},
		{"leaders move", func(s *judgetest.Story) { s.Moved(9, "NOT_LEADER_FOR_PARTITION (6)") }, judge.Holds, "at most 0 %"},
		{"nobody leads any more", func(s *judgetest.Story) { s.Moved(30, "NOT_LEADER_FOR_PARTITION (6)") }, judge.Violated, "writes of producer 1 failed"},
		{"as few fail otherwise", func(s *judgetest.Story) { s.Moved(9, "UNSUPPORTED_COMPRESSION_TYPE (76)") }, judge.Violated, "9 of "},
		{"all fail during a fault and soon after it", func(s *judgetest.Story) { broken(s); s.Refuse(1, 10*time.Second, 18*time.Second) }, judge.Holds, ""},
		{"all fail just before a fault, and are given up in it", func(s *judgetest.Story) {
			broken(s)
			s.Refuse(1, 9*time.Second, 10*time.Second)
			for _, op := range s.Ops {
				if op.Outcome == history.Failed {
					op.Complete += 3e9
				}
			}
		}, judge.Holds, ""},
		{"a batch of the warm-up is given up, and those behind it", func(s *judgetest.Story) { s.GivenUp(9*time.Second, 15*time.Second) }, judge.Holds, "at most 0 %"},
		{"the same after the warm-up", func(s *judgetest.Story) { s.GivenUp(12*time.Second, 18*time.Second) }, judge.Violated, "writes of producer 1 failed"},
		{"a server errs once, during a fault", func(s *judgetest.Story) { broken(s); s.Answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)") }, judge.Violated,
			"n1 met an error that it did not expect: it answered a write to orders-0 with UNKNOWN_SERVER_ERROR (-1)"},
		{"another server errs during a fault", func(s *judgetest.Story) {
			broken(s)
			s.Run.Attached = &history.Attached{}
			s.Answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, judge.Holds, ""},
		{"another server that has a code for each error errs during a fault", func(s *judgetest.Story) {
			broken(s)
			s.Run.Server = &history.Server{Profile: "kafka", MetadataLog: true}
			s.Answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, judge.Violated, "n1 met an error that it did not expect"},
		{"another server errs all the time during a fault, and once after it", func(s *judgetest.Story) {
			broken(s)
			s.Run.Attached = &history.Attached{}
			for _, op := range s.Ops {
				if at := op.Invoke - s.Run.Phases[0].Start; at >= 10e9 && at < 15e9 {
					for range 300 {
						more := *op
						more.Outcome, more.Error = history.Failed, "UNKNOWN_SERVER_ERROR (-1)"
						s.Ops = append(s.Ops, &more)
					}
				}
			}
			s.Answer(40*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, judge.Violated, "n1 met an error that it did not expect"},
		{"another server errs without one", func(s *judgetest.Story) {
			broken(s)
			s.Run.Attached = &history.Attached{}
			s.Answer(40*time.Second, "UNKNOWN_SERVER_ERROR: The server met an error")
		}, judge.Violated, "n1 met an error that it did not expect"},
		{"a code that this version does not know", func(s *judgetest.Story) { s.Answer(40*time.Second, "UNKNOWN_SERVER_ERROR (200)") }, judge.Holds, ""},
		{"a server refuses once, during a fault", func(s *judgetest.Story) { broken(s); s.Answer(11*time.Second, "NOT_ENOUGH_REPLICAS (19)") }, judge.Holds, ""},
		{"a server errs, and there is hardly any load", func(s *judgetest.Story) {
			s.Ops = s.Ops[:100]
			s.Op(history.Operation{Outcome: history.Unknown, Error: "UNKNOWN_SERVER_ERROR (-1)", Meta: &history.MetaOp{Kind: history.MetaCreate, Name: "a.b"}})
		}, judge.Violated, "a topic operation (create) on a.b"},
		{"all fail while the machine stalls", func(s *judgetest.Story) {
			s.Refuse(1, 30*time.Second, 34*time.Second)
			s.Event(0, &history.Stall{Nanos: 4e9}).Time = s.Run.Phases[0].Start + 34e9
		}, judge.Holds, ""},
		{"the harness failed", func(s *judgetest.Story) { s.Refuse(1, 0, time.Minute); s.Run.HarnessError = "disk full" }, judge.Inconclusive, "disk full"},
		{"hardly any load", func(s *judgetest.Story) { s.Ops = s.Ops[:100] }, judge.NotApplicable, "not enough data"},
		{"a machine that is never quiet", func(s *judgetest.Story) { s.Run.Noise = []string{"lost packets"} }, judge.NotApplicable, "lost packets"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.CalmRun()
			c.more(s)
			v := s.Verdict(ErrorsQuiet)
			if v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason) {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}

func TestErrorsQuietSeesAdministrators(t *testing.T) {
	for _, c := range []struct {
		every int
		err   string
		took  time.Duration
		kind  string // "": it is no violation
	}{
		{10, "NOT_CONTROLLER (41)", 0, judge.KindFailingInQuiet},
		{10, "REQUEST_TIMED_OUT (7)", time.Second, ""},
		{150, "UNKNOWN_SERVER_ERROR (-1)", 0, judge.KindUnexpected},
	} {
		s := judgetest.NewStory()
		s.Run.Phases = []history.Phase{{Name: "steady", Start: 1}, {Name: "drain", Start: int64(time.Hour)}}
		for i := 1; i <= 200; i++ {
			s.Now += int64(time.Second)
			change := &history.AdminOp{Request: "AlterConfigs", Object: history.AdminTopic, Sets: []history.AdminFact{{Property: "p"}}}
			if op := s.Op(history.Operation{Node: 1, Tagged: history.Tag(change)}); i%c.every == 0 {
				op.Outcome, op.Error, op.Complete = history.Unknown, c.err, op.Complete+int64(c.took)
			}
		}
		if v := s.Verdict(ErrorsQuiet); c.kind != "" {
			judgetest.Wants(t, v, judge.Violated, "changes of an administrator's topic", c.kind)
		} else {
			judgetest.Wants(t, v, judge.NotApplicable, "not enough data")
		}
	}
}
