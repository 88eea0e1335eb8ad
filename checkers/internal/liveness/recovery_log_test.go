package liveness

import (
	"fmt"
	"slices"
	"testing"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// n1 leads, and is paused at 5 s. The profile allows 10 s beyond the session.
func TestFailoverByTheMetadataLog(t *testing.T) {
	for _, session := range []int64{3, 9, 18} {
		_, at := judgetest.ForeignRun()
		due := 5 + session + 10
		for _, c := range []struct {
			name          string
			moved, healed int64
			before        func(*judgetest.Story)
			judged, late  bool
		}{
			{name: "in time", moved: due, healed: 50, judged: true},
			{name: "late", moved: due + 1, healed: 50, judged: true, late: true},
			{name: "the fault ends with the failover", moved: due - 9, healed: due - 8, judged: true},
			{name: "the fault ends first", moved: due - 1, healed: due - 2},
			{name: "the leader had shrunk the ISR to itself", moved: 51, healed: 50, before: func(s *judgetest.Story) { s.ISR(at(6), "orders", "alter_partition", 1, 1) }},
			{name: "nobody is elected", moved: 51, healed: 50, judged: true, late: true, before: func(s *judgetest.Story) { s.ISR(at(6), "orders", "alter_partition", -1, 1) }},
			{name: "late, soon after another fault", moved: due + 1, healed: 50, judged: true, late: true, before: func(s *judgetest.Story) { s.Pause(3, at(2), at(4)) }},
			{name: "during another fault", moved: due + 1, healed: 50, before: func(s *judgetest.Story) { s.Pause(3, at(2), at(40)) }},
			{name: "only the log was read late", moved: due + 1, healed: 50, judged: true, before: func(s *judgetest.Story) {
				s.Op(history.Operation{Node: 2, Invoke: at(due - 2), Complete: at(due - 1), Produce: &history.ProduceOp{Topic: "orders"}})
			}},
		} {
			t.Run(fmt.Sprintf("%s, session %d s", c.name, session), func(t *testing.T) {
				s, _ := judgetest.ForeignRun()
				s.Run.SessionTimeout, s.Run.Server.ReplicaLag = session*judgetest.Second, 30*judgetest.Second
				s.ISR(at(1), "orders", "create_topic", 1, 1, 2, 3)
				if c.before != nil {
					c.before(s)
				}
				s.Pause(1, at(5), at(c.healed))
				s.ISR(at(c.moved), "orders", "alter_partition", 2, 2, 3)
				v := s.Verdict(Recovery)
				judged := slices.ContainsFunc(v.Measures, func(m judge.Measure) bool { return m.Name == "slowest failover" })
				if late := (judgetest.Mutation{Kind: judge.KindFailoverLate}).Noticed(v); judged != c.judged || late != c.late {
					t.Errorf("judged %t, late %t: %s", judged, late, v.Reason)
				}
			})
		}
	}
}

// A fault on n3 ends at 3 s. The session is 18 s, and the lag time 30 s.
func TestBoundsAfterAFaultFollowTheServersTimeouts(t *testing.T) {
	for _, c := range []struct {
		kind           string
		writes, inSync int64
		kinds          []string
	}{
		{chaos.Kill, 36, 34, nil},
		{chaos.Kill, 36, 35, []string{judge.KindISRLate}},
		{chaos.Kill, 38, 34, []string{judge.KindWriteLate}},
		{chaos.Kill, 36, 37, []string{judge.KindISRLate, judge.KindLeftOut}},
		{"partition-one-way", 53, 36, nil},
		{"partition-one-way", 55, 36, []string{judge.KindWriteLate}},
	} {
		s, at := judgetest.ForeignRun()
		s.Run.SessionTimeout, s.Run.Server.ReplicaLag = 18*judgetest.Second, 30*judgetest.Second
		s.Pause(3, at(1), at(3))
		s.Faults[0].Kind = c.kind
		s.ISR(at(2), "orders", "create_topic", 1, 1, 2)
		s.ISR(at(c.inSync), "orders", "alter_partition", 1, 1, 2, 3)
		s.Op(history.Operation{Invoke: at(4), Complete: at(c.writes), Produce: &history.ProduceOp{Topic: "orders"}})
		want := judge.Holds
		if c.kinds != nil {
			want = judge.Violated
		}
		judgetest.Wants(t, s.Verdict(Recovery), want, "", c.kinds...)
	}
}
