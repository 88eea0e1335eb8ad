package checkers

import (
	"strings"
	"testing"
	"time"

	"soak/history"
)

// refuse makes every n-th write in a part of the run fail.
func (s *story) refuse(n int, from, to time.Duration) {
	count := 0
	for _, op := range s.ops {
		if at := op.Invoke - s.run.Phases[0].Start; op.Produce == nil || at < int64(from) || at >= int64(to) {
			continue
		}
		if count++; count%n == 0 {
			op.Outcome, op.Error = history.Failed, "UNSUPPORTED_COMPRESSION_TYPE (76)"
		}
	}
}

// givenUp makes all writes to another server in a part of the run fail at its end.
func (s *story) givenUp(from, to time.Duration) {
	s.run.Server = &history.Server{}
	s.refuse(1, from, to)
	for _, op := range s.ops {
		if op.Outcome == history.Failed {
			op.Complete = s.run.Phases[0].Start + int64(to)
		}
	}
}

// answer makes the first write after an instant of the run fail.
func (s *story) answer(after time.Duration, code string) {
	for _, op := range s.ops {
		if op.Produce != nil && op.Invoke-s.run.Phases[0].Start >= int64(after) {
			op.Outcome, op.Error = history.Failed, code
			return
		}
	}
}

// moved makes the first n writes of a short run fail as those do that come to a former leader.
func (s *story) moved(n int, code string) {
	s.ops = s.ops[:200]
	for _, op := range s.ops[40:] { // what comes earlier is start-up
		if op.Produce != nil && n > 0 {
			op.Outcome, op.Error = history.Failed, code
			n--
		}
	}
}

func TestErrorsQuiet(t *testing.T) {
	broken := func(s *story) {
		begin := s.run.Phases[0].Start
		s.faults = append(s.faults, &history.Fault{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: begin + 10e9, Effective: begin + 10e9 + 1, HealAsked: begin + 15e9, Healed: begin + 15e9})
	}
	for _, c := range []struct {
		name    string
		more    func(s *story)
		outcome Outcome
		reason  string
	}{
		{"all succeed", func(*story) {}, Holds, "of 600 operations in fault-free time, at most 0 % of a kind failed"},
		{"one in twenty fails", func(s *story) { s.refuse(20, 0, time.Minute) }, Holds, "at most 5 %"},
		{"one in ten fails", func(s *story) { s.refuse(10, 0, time.Minute) }, Violated,
			"60 of 600 writes of producer 1 failed in fault-free time, more than 5 %; the first: UNSUPPORTED_COMPRESSION_TYPE (76)"},
		{"leaders move", func(s *story) { s.moved(9, "NOT_LEADER_FOR_PARTITION (6)") }, Holds, "at most 0 %"},
		{"nobody leads any more", func(s *story) { s.moved(30, "NOT_LEADER_FOR_PARTITION (6)") }, Violated, "writes of producer 1 failed"},
		{"as few fail otherwise", func(s *story) { s.moved(9, "UNSUPPORTED_COMPRESSION_TYPE (76)") }, Violated, "9 of "},
		{"all fail during a fault and soon after it", func(s *story) { broken(s); s.refuse(1, 10*time.Second, 18*time.Second) }, Holds, ""},
		{"all fail just before a fault, and are given up in it", func(s *story) {
			broken(s)
			s.refuse(1, 9*time.Second, 10*time.Second)
			for _, op := range s.ops {
				if op.Outcome == history.Failed {
					op.Complete += 3e9
				}
			}
		}, Holds, ""},
		{"a batch of the warm-up is given up, and those behind it", func(s *story) { s.givenUp(9*time.Second, 15*time.Second) }, Holds, "at most 0 %"},
		{"the same after the warm-up", func(s *story) { s.givenUp(12*time.Second, 18*time.Second) }, Violated, "writes of producer 1 failed"},
		{"a server errs once, during a fault", func(s *story) { broken(s); s.answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)") }, Violated,
			"n1 met an error that it did not expect: it answered a write to orders-0 with UNKNOWN_SERVER_ERROR (-1)"},
		{"another server errs during a fault", func(s *story) {
			broken(s)
			s.run.Attached = &history.Attached{}
			s.answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, Holds, ""},
		{"another server that has a code for each error errs during a fault", func(s *story) {
			broken(s)
			s.run.Server = &history.Server{Profile: "kafka", MetadataLog: true}
			s.answer(11*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, Violated, "n1 met an error that it did not expect"},
		{"another server errs all the time during a fault, and once after it", func(s *story) {
			broken(s)
			s.run.Attached = &history.Attached{}
			for _, op := range s.ops {
				if at := op.Invoke - s.run.Phases[0].Start; at >= 10e9 && at < 15e9 {
					for range 300 {
						more := *op
						more.Outcome, more.Error = history.Failed, "UNKNOWN_SERVER_ERROR (-1)"
						s.ops = append(s.ops, &more)
					}
				}
			}
			s.answer(40*time.Second, "UNKNOWN_SERVER_ERROR (-1)")
		}, Violated, "n1 met an error that it did not expect"},
		{"another server errs without one", func(s *story) {
			broken(s)
			s.run.Attached = &history.Attached{}
			s.answer(40*time.Second, "UNKNOWN_SERVER_ERROR: The server met an error")
		}, Violated, "n1 met an error that it did not expect"},
		{"a code that this version does not know", func(s *story) { s.answer(40*time.Second, "UNKNOWN_SERVER_ERROR (200)") }, Holds, ""},
		{"a server refuses once, during a fault", func(s *story) { broken(s); s.answer(11*time.Second, "NOT_ENOUGH_REPLICAS (19)") }, Holds, ""},
		{"a server errs, and there is hardly any load", func(s *story) {
			s.ops = s.ops[:100]
			s.op(history.Operation{Outcome: history.Unknown, Error: "UNKNOWN_SERVER_ERROR (-1)", Meta: &history.MetaOp{Kind: history.MetaCreate, Name: "a.b"}})
		}, Violated, "a topic operation (create) on a.b"},
		{"all fail while the machine stalls", func(s *story) {
			s.refuse(1, 30*time.Second, 34*time.Second)
			s.event(0, &history.Stall{Nanos: 4e9}).Time = s.run.Phases[0].Start + 34e9
		}, Holds, ""},
		{"the harness failed", func(s *story) { s.refuse(1, 0, time.Minute); s.run.HarnessError = "disk full" }, Inconclusive, "disk full"},
		{"hardly any load", func(s *story) { s.ops = s.ops[:100] }, NotApplicable, "not enough data"},
		{"a machine that is never quiet", func(s *story) { s.run.Noise = []string{"lost packets"} }, NotApplicable, "lost packets"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := calmRun()
			c.more(s)
			v := feed(newErrorsQuiet(alone(&s.run)), s)
			if v.Outcome != c.outcome || !strings.Contains(v.Reason, c.reason) {
				t.Errorf("%s: %s", v.Outcome, v.Reason)
			}
		})
	}
}
